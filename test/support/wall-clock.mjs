/** Preload script (node --import wall-clock.mjs?MS) that sets a member's wall clock MS milliseconds ahead. */
const aheadMs = Number(new URL(import.meta.url).search.slice(1));
const { now } = Date;
Date.now = () => now() + aheadMs;
