# Dockerfile: the recorder and the qres command. In the root of the sources:
#   docker build -f packaging/container/Dockerfile -t qres .
#
# Package versions are not pinned, because Debian removes superseded ones.
FROM debian:12-slim AS build
ARG DEBIAN_FRONTEND=noninteractive
COPY tools/packages.txt /source/tools/
RUN apt-get update \
    && apt-get install -y --no-install-recommends cmake dpkg-dev file gcc make \
        $(sed -n 's/^demo \([^ ]*-dev\).*/\1/p' /source/tools/packages.txt) \
    && rm -rf /var/lib/apt/lists/*
COPY . /source/
RUN cmake -S /source -B /build -DCMAKE_BUILD_TYPE=Release \
        -DCMAKE_INSTALL_PREFIX=/usr -DBUILD_TESTING=OFF \
    && cmake --build /build -j "${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}" \
    && cpack --config /build/CPackConfig.cmake -B /packages

FROM debian:12-slim AS recorder
ARG DEBIAN_FRONTEND=noninteractive
COPY --from=build /packages/qres_*.deb /packages/qresd_*.deb /packages/
# qresd loads libcurl4, libmosquitto1 and libssl3 on demand.
RUN apt-get update \
    && apt-get install -y --no-install-recommends /packages/*.deb \
        ca-certificates curl libcurl4 libmosquitto1 libssl3 tini tzdata \
    && rm -rf /packages /var/lib/apt/lists/*
RUN groupadd --gid 7380 qres \
    && useradd --uid 7380 --gid qres --home-dir /data --shell /usr/sbin/nologin qres \
    && install -d -o qres -g qres /data
COPY packaging/container/qresd-start packaging/container/qresd-health /usr/local/bin/
# A copy of the sources on Windows or a network share has no file modes.
RUN chmod 755 /usr/local/bin/qresd-start /usr/local/bin/qresd-health
ENV QRES_STATE=/data/state
USER 7380:7380
VOLUME /data
EXPOSE 8086
HEALTHCHECK --timeout=15s --start-period=5m CMD ["qresd-health"]
ENTRYPOINT ["tini", "--", "qresd-start"]
