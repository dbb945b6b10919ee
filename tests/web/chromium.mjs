/* chromium.mjs: starts Chromium independently of the settings of the machine. */
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** Limits every wait. It only catches hangs, so it must hold on a slow, loaded machine. */
export const TIMEOUT_MS = 300000;

/** Chromium binds a socket below TMPDIR, and a socket's path has at most 107 bytes. */
const TMPDIR_LENGTH_MAX = 60;
const FONTS = "/usr/share/fonts/truetype/dejavu";

function environment(home) {
  const fontConfig = fileURLToPath(new URL("fonts.conf", import.meta.url));
  return {
    PATH: process.env.PATH,
    HOME: home,
    TMPDIR: Buffer.byteLength(tmpdir()) <= TMPDIR_LENGTH_MAX ? tmpdir() : "/tmp",
    // In the C locale, a download with a non-ASCII name is saved as "download".
    LC_ALL: "C.UTF-8",
    TZ: "UTC",
    ...(existsSync(FONTS) && { FONTCONFIG_FILE: fontConfig }),
  };
}

/** Helper processes of Chromium outlive it, and may write while their home is removed. */
function removeHome(home) {
  try {
    rmSync(home, { recursive: true, force: true });
  } catch (error) {
    if (error.code !== "ENOTEMPTY") throw error;
  }
}

/** `chromium` is Playwright's browser type, which also avoids /dev/shm. */
export function launch(chromium, executablePath) {
  const home = mkdtempSync(join(tmpdir(), "web_home_"));
  process.on("exit", () => removeHome(home));
  return chromium.launch({
    executablePath,
    env: environment(home),
    // Compositing in software costs less than emulating a GPU.
    args: ["--disable-gpu", "--disable-software-rasterizer"],
    timeout: TIMEOUT_MS,
  });
}
