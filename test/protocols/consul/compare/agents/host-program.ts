/**
 * The application on each host. It serves a health endpoint on loopback only, and relays the comparison's requests to
 * localhost:8500 and its DNS queries to localhost:8600.
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import http from 'node:http';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';

const [name = '', address = ''] = process.argv.slice(2);

const health = http.createServer((request, response) =>
  response.writeHead(request.url === '/ok' ? 200 : 500).end(name),
);
await once(health.listen(8080, '127.0.0.1'), 'listening');

const relay = createServer((client) => {
  const agent = connect(8500, '127.0.0.1');
  pipeline(client, agent, client, () => agent.destroy());
});
await once(relay.listen(8500, address), 'listening');

const dns = createSocket('udp4', (query, from) => {
  const agent = createSocket('udp4', (response) => {
    dns.send(response, from.port, from.address);
    agent.close();
  });
  agent.send(query, 8600, '127.0.0.1');
});
await once(dns.bind(8600, address), 'listening');
console.log('ready');
