import { once } from 'node:events';
import { get } from 'node:http';
import type { StoreKind } from '../cluster/cluster.js';
import type { Load } from './loads.js';

/** The load, while clusters of one kind serve the event streams of so many consoles, spread over their members. */
export function withOpenPages(load: Load, kind: StoreKind, pages: number): Load {
  return {
    ...load,
    async open(cluster) {
      const { addresses } = cluster;
      const failures: string[] = [];
      const streams = Array.from({ length: cluster.kind === kind ? pages : 0 }, (_, n) =>
        get(`http://${addresses[n % addresses.length]}/api/v1/events`, (response) => response.resume())
          .on('error', ({ message }) => failures.push(message))
          .on('close', () => failures.push('a stream of events has ended')),
      );
      await Promise.all(streams.map((stream) => once(stream, 'response')));
      const session = await load.open(cluster);
      return {
        async run() {
          const slice = await session.run();
          return { ...slice, failures: [...slice.failures, ...new Set(failures)] };
        },
        close() {
          for (const stream of streams) stream.destroy();
          return session.close();
        },
      };
    },
  };
}
