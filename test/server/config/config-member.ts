/** Gives each test an in-process member that supports schemas and layers. */
import { hash } from 'node:crypto';
import { beforeEach, onTestFinished, vi } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { connect } from '../../../src/client/index.js';
import { workplace } from '../../cli/workplace.js';
import { Users } from '../../support/users.js';

interface StoredSource {
  readonly own: string;
  readonly layers: readonly string[];
  readonly merge?: 'spring';
}

export function configMember() {
  const place = workplace();
  let users: Users;
  beforeEach(() => {
    users = new Users(place.api().replica);
  });

  function client(token?: string) {
    const made = connect({ endpoints: [place.address()], token });
    onTestFinished(() => made.close());
    return made;
  }

  /**
   * Runs `other` after the next command is prepared but before it reaches the log, like a concurrent request to another
   * member.
   */
  function overtakenBy(other: () => Promise<unknown>): void {
    const { replica } = place.api();
    vi.spyOn(replica, 'submit').mockImplementationOnce((...submitted) => {
      void other().then(() => replica.submit(...submitted));
      return { cancel() {} };
    });
  }

  /** Stores a layered document as a member of an earlier release did, without today's merge and checks. */
  async function storeUnchecked(name: string, merged: string, source: StoredSource): Promise<void> {
    const { replica } = place.api();
    const submit = replica.submit.bind(replica);
    const { config } = client();
    const layers = await Promise.all(
      source.layers.map(async (layer) => {
        const { namespace, key, version } = present(await config.get(layer), 'the layer exists');
        return { namespace, key, version };
      }),
    );
    const content = { value: Buffer.from(merged), contentType: '', sha256: hash('sha256', merged) };
    vi.spyOn(replica, 'submit').mockImplementationOnce((command, ...rest) => {
      if (command.kind !== 'configPublish') throw new Error(`unexpected command ${command.kind}`);
      const changes = command.changes.map((change) => ({
        ...change,
        defaultType: undefined,
        content: { ...content, source: { ...source, layers } },
      }));
      return submit({ ...command, changes }, ...rest);
    });
    await config.put(name, '', { layers: source.layers, merge: source.merge });
  }

  return { ...place, client, overtakenBy, storeUnchecked, users: () => users };
}

/** Returns `REASON: message` if the call fails, or `ok`. */
export function outcomeText(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => 'ok',
    ({ reason, message }) => `${reason}: ${message}`,
  );
}
