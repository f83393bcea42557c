import { once } from 'node:events';
import { createServer, type OutgoingHttpHeaders } from 'node:http';
import { onTestFinished } from 'vitest';
import { freePorts } from '../support/ports.js';

/**
 * Serves one page until the test ends and returns its "host:port". Browsers treat localhost as a different site from
 * the members' 127.0.0.1.
 */
export async function foreignSite(html: string, headers: OutgoingHttpHeaders = {}): Promise<string> {
  const [port] = await freePorts(1);
  const server = createServer((_request, response) =>
    response.writeHead(200, { 'content-type': 'text/html', ...headers }).end(html),
  );
  await once(server.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `localhost:${port}`;
}
