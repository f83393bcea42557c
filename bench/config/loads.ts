/** The document loads that are compared between two checkouts. */
import { configService } from '../../src/wire/proto/gen/quorate.js';
import { call } from '../driver/ask.js';
import { Connection } from '../driver/connection.js';
import { Audience, namespace, value } from './audience.js';

export interface Work {
  /** One operation, which is timed. */
  run(n: number): Promise<unknown>;
  /** Follow-up work, which counts toward CPU time but not latency. */
  after?(): Promise<void>;
  close(): void;
}

export interface Load {
  readonly name: string;
  /** The number of operations per slice. `concurrency` of them run at once. */
  readonly count: number;
  readonly atOnce: number;
  /** @param addresses the members' addresses, leader first */
  open(addresses: readonly string[]): Promise<Work>;
}

export function loadsFor(subscribers: number): Load[] {
  const publishing = (name: string, count: number, size: number, kind: 'plain' | 'consumers' | 'reporting'): Load => ({
    name,
    count,
    atOnce: 1,
    async open(addresses) {
      const audience = await Audience.open(addresses, `${kind}-${size}`, size, kind !== 'plain');
      const after = kind === 'reporting' ? () => audience.report() : undefined;
      return { run: () => audience.publish(), after, close: () => audience.close() };
    },
  });
  return [
    calling('put', 1_500, (to, key) => call(to, configService.put, { namespace, key, value })),
    calling('get', 4_000, (to, key) => call(to, configService.get, { namespace, key })),
    publishing('put, to 3 watches', 60, 3, 'plain'),
    publishing(`put, to ${subscribers} watches`, 10, subscribers, 'plain'),
    publishing(`put, to ${subscribers} consumers`, 10, subscribers, 'consumers'),
    publishing('the same, with reports from all', 2, subscribers, 'reporting'),
  ];
}

function calling(name: string, count: number, send: (to: Connection, key: string) => Promise<unknown>): Load {
  return {
    name,
    count,
    atOnce: 32,
    async open([leader = '']) {
      const connection = await Connection.open(leader);
      return { run: (n) => send(connection, `key-${n % 100}`), close: () => connection.close() };
    },
  };
}
