/** A program in the cluster: calls the service until SIGTERM, and ends with 1 if a call has failed or a write is missing. */
import { once } from 'node:events';
import { connect } from '../../src/client/index.js';
import { underLoad } from './load.js';

const client = connect({ endpoints: 'https://quorate.quorate.svc:7101' });
await underLoad(client, () => {
  console.log('calling');
  return once(process, 'SIGTERM');
});
await client.close();
