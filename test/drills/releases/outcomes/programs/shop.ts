/** A server or a job that passes its value to a backend, and ends each request or run as that backend does. */
import { createServer, get } from 'node:http';
import { connect } from 'quorate';
import { z } from 'zod';

const { BACKEND, DOCUMENT = '', QUORATE_ENDPOINTS, QUORATE_SERVICE, PORT, UNCOUNTED } = process.env;
const [, namespace = '', key = ''] = /^(.*?)\/(.*)$/.exec(DOCUMENT) ?? [];
// test/compat also runs this with a released client, which does not read that variable.
const quorate = connect({ endpoints: QUORATE_ENDPOINTS });
const query = (value: string, path = '/') =>
  new Promise<number>((resolve) => {
    get(`${BACKEND}/${value}${path}`, (response) => resolve(response.resume().statusCode ?? 502)).on('error', () =>
      resolve(502),
    );
  });

const value = quorate.config.bind(namespace, { key }, z.string());
await value.ready();
if (QUORATE_SERVICE) {
  const server = createServer(async ({ url }, response) => response.writeHead(await query(value.current, url)).end());
  if (!UNCOUNTED) server.on('request', quorate.config.requestCounter());
  const [service = '', address, port] = [QUORATE_SERVICE.split('/')[1], '127.0.0.1', Number(PORT)];
  server.listen(port, address);
  const registration = await quorate.registry.register({ namespace, service, id: `shop-${port}`, address, port });
  process.on('SIGTERM', async () => {
    await registration.drain();
    await quorate.close({ cause: 'orderly' });
    process.exit();
  });
} else {
  let cause: 'crash' | 'orderly' = 'crash';
  try {
    if ((await query(value.current)) !== 200) throw new Error('the run failed');
    cause = 'orderly';
  } finally {
    await quorate.close({ cause });
  }
}
