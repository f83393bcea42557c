/** The watches of one stream share its buffers, and must still get all of their events. */
import { expect, it, onTestFinished } from 'vitest';
import { type WatchResponse, watchService } from '../../../src/wire/proto/gen/etcd.js';
import { del, put } from '../../core/machine/builders.js';
import { startApi } from '../../server/api-client.js';
import { until } from '../../support/until.js';

it('delivers history, a large revision and later changes to each watch in order, and then reports progress', async () => {
  const { client, replica, stop } = await startApi();
  onTestFinished(stop);
  const [watches, keys] = [12, 3_000];
  for (let n = 0; n < keys; n++) replica.apply(put(`k${n}`, 'v'.repeat(100)));
  const revisions = Array.from({ length: watches }, (): number[] => []);
  let progress: number | undefined;
  const stream = client.bidi(watchService.watch).on('error', () => {});
  stream.on('data', ({ watch_id, events, header }: WatchResponse) => {
    if (watch_id === '-1') progress = Number(header?.revision);
    else for (const { kv } of events) revisions[Number(watch_id)]?.push(Number(kv?.mod_revision));
  });
  for (let n = 0; n < watches; n++) {
    const range = { key: Buffer.from('k'), range_end: Buffer.from(`l${n}`) };
    stream.write({ create_request: { ...range, start_revision: 1, prev_kv: true } });
  }
  await until('all have the history', () => revisions.every(({ length }) => length === keys));
  const deleted = replica.apply(del('k', 'l')).revision;
  const last = replica.apply(put('k', 'v')).revision;
  stream.write({ progress_request: {} });
  expect(await until('progress is reported', () => progress)).toBe(last);
  const history = Array.from({ length: keys }, (_, n) => deleted - keys + n);
  for (const seen of revisions) expect(seen).toEqual([...history, ...history.map(() => deleted), last]);
});
