"""ingress_mock.py: Home Assistant's ingress proxy, as an add-on sees it.

Like Home Assistant and its Supervisor, it uses aiohttp, requires a session cookie,
removes the path prefix, keeps the browser's headers, adds forwarding headers,
decompresses responses and connects from 172.30.32.2. The caller's private network has
that address on its loopback device.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager

import aiohttp
from aiohttp import web

SUPERVISOR_ADDRESS = "172.30.32.2"
PREFIX = "/api/hassio_ingress/Zm9yLXRlc3Rz"
PORT = 8123
URL = f"http://127.0.0.1:{PORT}{PREFIX}/"
COOKIE = "ingress_session=for-tests"
HOP_HEADERS = ("content-length", "content-encoding", "transfer-encoding", "sec-webs")


def end_to_end(headers: Mapping[str, str]) -> dict[str, str]:
    return {k: v for k, v in headers.items() if not k.lower().startswith(HOP_HEADERS)}


async def show_panel(_: web.Request) -> web.Response:
    page = f'<iframe src="{PREFIX}/" style="width: 99%; height: 95vh"></iframe>'
    cookie = {"Set-Cookie": f"{COOKIE}; path=/api/hassio_ingress/; SameSite=Strict"}
    return web.Response(text=page, content_type="text/html", headers=cookie)


async def relay_events(upstream, browser: web.WebSocketResponse) -> None:
    async for message in upstream:
        await browser.send_str(message.data)
    await browser.close()


async def forward(request: web.Request) -> web.StreamResponse:
    if COOKIE not in request.headers.get("Cookie", ""):
        raise web.HTTPUnauthorized
    url = "http://127.0.0.1:8099" + request.raw_path.removeprefix(PREFIX)
    headers = {
        "X-Forwarded-For": f"{request.remote}, 172.30.32.1",
        "X-Forwarded-Host": request.host,
        "X-Forwarded-Proto": request.scheme,
        "X-Ingress-Path": PREFIX,
    } | end_to_end(request.headers)
    connector = aiohttp.TCPConnector(local_addr=(SUPERVISOR_ADDRESS, 0))
    async with aiohttp.ClientSession(connector=connector, headers=headers) as session:
        browser = web.WebSocketResponse()
        if browser.can_prepare(request):
            async with session.ws_connect(url) as upstream:
                await browser.prepare(request)
                relay = asyncio.create_task(relay_events(upstream, browser))
                await browser.receive()  # clients send nothing but the closing frame
                relay.cancel()
            return browser
        reply = await session.request(request.method, url, data=await request.read())
        headers = end_to_end(reply.headers) | {"X-Frame-Options": "SAMEORIGIN"}
        body = await reply.read()
        return web.Response(status=reply.status, headers=headers, body=body)


@asynccontextmanager
async def serve() -> AsyncIterator[None]:
    application = web.Application()
    application.router.add_get("/", show_panel)
    application.router.add_route("*", PREFIX + "/{path:.*}", forward)
    runner = web.AppRunner(application)
    await runner.setup()
    try:
        await web.TCPSite(runner, "127.0.0.1", PORT).start()
        yield
    finally:
        await runner.cleanup()
