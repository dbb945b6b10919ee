/*
 * digest.ts: what the module computes from a fixed run of all its parts: a node
 * of the same version has the same digest, on any processor.
 */
export const modelDigest = new Promise<string>((done, fail) => {
  const worker = new Worker(new URL("./digest_worker.ts", import.meta.url), {
    type: "module",
  });
  worker.onmessage = (event: MessageEvent<string>) => {
    done(event.data);
    worker.terminate();
  };
  worker.onerror = () => fail(new Error("Cannot compute the digest of the WebAssembly module."));
});
