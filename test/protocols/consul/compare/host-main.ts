/**
 * The program on each host: the servers that checks probe, and a TCP relay, so that a member sees requests come from
 * this host.
 */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { startCheckedServers } from './checked-server.js';

const [host = '', memberHost = '', ...ports] = process.argv.slice(2);
const [memberPort = 0, relayPort = 0, http = 0, tls = 0, loopbackOnly = 0] = ports.map(Number);

await startCheckedServers(host, '::', { http, tls, loopbackOnly });
const relay = createServer({ noDelay: true }, (client) => {
  const member = connect({ host: memberHost, port: memberPort, noDelay: true });
  pipeline(client, member, client, () => member.destroy());
});
await once(relay.listen(relayPort), 'listening');
console.log('ready');
