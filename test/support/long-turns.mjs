/** Preload script that makes every event loop turn take 25 ms, as on a saturated member. It sleeps instead of spinning. */
const nothing = new Int32Array(new SharedArrayBuffer(4));
setInterval(() => Atomics.wait(nothing, 0, 0, 25), 1).unref();
