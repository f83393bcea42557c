/**
 * Serves the console: the same single-page app at the path of every view, plus its assets. These files contain no
 * cluster data, so they need no authentication.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Log } from '../../base/log.js';
import { packageFile } from '../../base/package.js';
import { acceptsGzip } from '../../server/http/encoding.js';
import type { HttpHandler, HttpServer } from '../../server/http/http-server.js';
import { sendText } from '../../server/http/responses.js';
import { type ConsoleFile, readConsole } from './files.js';

const page = 'index.html';

export const consolePaths = [
  '/',
  ...[
    '/changes',
    '/services',
    '/hosts',
    '/config',
    '/releases',
    '/keys',
    '/members',
    '/usage',
    '/webhooks',
    '/access',
    '/login',
  ].flatMap((area) => [area, `${area}/`]),
  ...['/services', '/config', '/members'].map((area) => `${area}/{rest...}`),
  '/changes/{id}',
  '/proposals/{id}',
  '/assets/{file}',
];

/**
 * The Content Security Policy: same-origin resources only, no inline code and no framing. Trusted Types keep text from
 * becoming markup even if the console has a bug.
 */
const pageCsp = [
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
/** The SVG icon uses inline styles for its colors. */
const imageCsp = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'";

export function serveConsole(http: HttpServer, log: Log, directory = packageFile('dist/console')): void {
  // Loaded lazily on the first request.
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
        log.debug({ error: String(error) }, "failed to read the console's files");
        sendText(
          response,
          503,
          'this member cannot read dist/console in its package: run `npm run build` to create it\n',
        );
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
    'content-security-policy': file.type.startsWith('image/') ? imageCsp : pageCsp,
    'cross-origin-resource-policy': 'same-origin',
    'referrer-policy': 'same-origin',
    'x-content-type-options': 'nosniff',
    'x-frame-options': 'DENY',
  };
  if (request.headers['if-none-match']?.includes(file.etag)) {
    response.writeHead(304, headers).end();
    return;
  }
  const gzip = acceptsGzip(request.headers['accept-encoding'] ?? '');
  const body = gzip ? file.gzipped : file.plain;
  if (gzip) response.setHeader('content-encoding', 'gzip');
  response.writeHead(200, { ...headers, 'content-type': file.type, 'content-length': body.length }).end(body);
}
