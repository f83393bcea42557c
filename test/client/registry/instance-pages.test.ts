import { expect, it } from 'vitest';
import { QuorateError } from '../../../src/base/errors.js';
import type { Instance } from '../../../src/client/registry/instance.js';
import { allInstances, type InstancePage, instancePageOf } from '../../../src/client/registry/instance-pages.js';
import { ListInstancesResponse } from '../../../src/wire/proto/gen/quorate.js';

const page = (ids: readonly string[], next?: string): InstancePage =>
  instancePageOf(
    ListInstancesResponse.decode(
      ListInstancesResponse.encode({ instances: ids.map((id) => ({ id, status: 1 })), nextPageToken: next }),
    ),
  );
const idsOf = (instances: readonly Instance[]) => instances.map(({ id }) => id);

/** A fake member that returns the given responses in order and records the requested page tokens. */
function member(...responses: (InstancePage | QuorateError)[]) {
  const tokens: string[] = [];
  const ask = async ({ pageToken }: { pageToken: string }): Promise<InstancePage> => {
    tokens.push(pageToken);
    const response = responses.shift();
    if (!response || response instanceof QuorateError) throw response;
    return response;
  };
  return { ask, tokens };
}
const compacted = () => new QuorateError('REVISION_COMPACTED', 'gone');

it('fetches all pages in order', async () => {
  const { ask, tokens } = member(page(['a', 'b'], 't1'), page(['c'], 't2'), page([]));
  expect(idsOf(await allInstances(ask))).toEqual(['a', 'b', 'c']);
  expect(tokens).toEqual(['', 't1', 't2']);
});

it('restarts a limited number of times when the revision is compacted', async () => {
  const { ask, tokens } = member(page(['a'], 't1'), compacted(), page(['b']));
  expect(idsOf(await allInstances(ask))).toEqual(['b']);
  expect(tokens).toEqual(['', 't1', '']);
  const hopeless = member(compacted(), compacted(), compacted(), compacted(), page(['a']));
  await expect(allInstances(hopeless.ask)).rejects.toMatchObject({ reason: 'REVISION_COMPACTED' });
});
