/** Serves the console: one page at the path of every view, and what it loads. None of it holds data, so anybody may have it. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Log } from '../../base/log.js';
import { packageFile } from '../../base/package.js';
import { takesGzip } from '../../server/http/encoding.js';
import type { HttpHandler, HttpSide } from '../../server/http/http-side.js';
import { sendText } from '../../server/http/responses.js';
import { type ConsoleFile, readConsole } from './files.js';

const page = 'index.html';

export const consolePaths = [
  '/',
  ...['/services', '/config', '/keys', '/members', '/access', '/login'].flatMap((area) => [area, `${area}/`]),
  ...['/services', '/config', '/members'].map((area) => `${area}/{rest...}`),
  '/assets/{file}',
];

/** Nothing from elsewhere, nothing inline, no frames; and with Trusted Types no text can become markup, even by a mistake of ours. */
const pagePolicy = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'self'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
  'trusted-types stream-worker',
].join('; ');
/** The icon has its colours in itself. */
const imagePolicy = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'";

export function serveConsole(http: HttpSide, log: Log, directory = packageFile('dist/console')): void {
  // Read when the first person comes.
  let files: ReturnType<typeof readConsole> | undefined;
  const handler: HttpHandler = (request, response, { file: name = page }) => {
    files ??= readConsole(directory);
    return files.then(
      (all) => {
        const file = all.get(name);
        if (file) send(request, response, file, name === page ? 'no-cache' : 'public, max-age=31536000, immutable');
        else sendText(response, 404, '404 page not found\n');
      },
      (error: unknown) => {
        files = undefined;
        log.debug({ error: String(error) }, 'the files of the console cannot be read');
        sendText(response, 503, 'this member cannot read dist/console of its package: `npm run build` makes it\n');
      },
    );
  };
  for (const path of consolePaths) for (const method of ['GET', 'HEAD'] as const) http.route(method, path, handler);
}

function send(request: IncomingMessage, response: ServerResponse, file: ConsoleFile, caching: string): void {
  const headers = {
    'cache-control': caching,
    etag: file.etag,
    vary: 'accept-encoding',
    'content-security-policy': file.type.startsWith('image/') ? imagePolicy : pagePolicy,
    'cross-origin-resource-policy': 'same-origin',
    'referrer-policy': 'same-origin',
    'x-content-type-options': 'nosniff',
    'x-frame-options': 'DENY',
  };
  if (request.headers['if-none-match']?.includes(file.etag)) {
    response.writeHead(304, headers).end();
    return;
  }
  const gzip = takesGzip(request.headers['accept-encoding'] ?? '');
  const body = gzip ? file.gzipped : file.plain;
  if (gzip) response.setHeader('content-encoding', 'gzip');
  response.writeHead(200, { ...headers, 'content-type': file.type, 'content-length': body.length }).end(body);
}
