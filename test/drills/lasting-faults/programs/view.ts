/** Reports a service view with its age, which the contract's program does not show. */
import { input, report } from '../../program.js';
import type { Reading } from '../history.js';

export interface ViewInput {
  /** The module of a released client. */
  readonly client: string | undefined;
  readonly namespace: string;
  readonly service: string;
}

const { client, namespace, service } = input<ViewInput>();
const { connect }: typeof import('quorate') = await (client ? import(client) : import('quorate'));
const view = connect().registry.view(namespace, service);
await view.ready();
setInterval(() => {
  report<Reading>({ instances: [...view.current.values()].map(({ address }) => address), ageMs: view.staleMs });
}, 250);
