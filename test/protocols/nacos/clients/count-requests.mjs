/** Preloaded into a member. Appends one byte per Nacos HTTP request to the file in this module's query string. */
import { subscribe } from 'node:diagnostics_channel';
import { appendFileSync } from 'node:fs';

const file = decodeURIComponent(new URL(import.meta.url).search.slice(1));
subscribe('http.server.request.start', ({ request }) => {
  if (request.url.startsWith('/nacos/')) appendFileSync(file, '.');
});
