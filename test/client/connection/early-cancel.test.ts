import { expect, it, onTestFinished } from 'vitest';
import { configService } from '../../../src/wire/proto/gen/quorate.js';
import { until } from '../../support/until.js';
import { FakeCluster, type FakeStream } from '../fake-server.js';

it('leaves no stream open for a view that is closed in the tick in which it was created', async () => {
  const cluster = await FakeCluster.start(1);
  onTestFinished(() => cluster.stop());
  const streams = new Map<string | undefined, FakeStream<object>>();
  cluster.member(0).onStream(configService.watch, ({ key }, stream) => {
    streams.set(key, stream);
    stream.send({ header: { revision: 1 }, snapshot: {} });
  });
  const { config } = cluster.client();
  await config.view('prod/before').ready();
  config.view('prod/closed').close();
  await config.view('prod/after').ready();
  await until('the stream is canceled, if it was sent', () => streams.get('closed')?.cancelled ?? true);
  expect(streams.get('after')?.cancelled).toBe(false);
});
