/**
 * An in-cluster client. It sends requests to the Service until SIGTERM, and exits with 1 if a request failed or a write
 * was lost.
 */
import { once } from 'node:events';
import { connect } from '../../src/client/index.js';
import { underLoad } from './load.js';

const client = connect({ endpoints: 'https://quorate.quorate.svc:7101' });
await underLoad(client, () => {
  console.log('calling');
  return once(process, 'SIGTERM');
});
await client.close();
