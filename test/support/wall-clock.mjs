/** Loaded into a member before everything else (node --import wall-clock.mjs?MS): its wall clock is so many milliseconds ahead. */
const aheadMs = Number(new URL(import.meta.url).search.slice(1));
const { now } = Date;
Date.now = () => now() + aheadMs;
