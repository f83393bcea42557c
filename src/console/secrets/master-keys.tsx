import { useState } from 'preact/hooks';
import type { SecretsStatus } from '../../wire/http/secrets.js';
import { api } from '../data/api.js';
import { useLive } from '../data/use-live.js';
import { useSlowPoll } from '../data/use-slow-poll.js';
import { namespaceCrumbs } from '../documents/namespace-tabs.js';
import { count, list, sentence } from '../text/words.js';
import { Command, quorate } from '../ui/command.js';
import { Head, Section, Step } from '../ui/layout.js';
import { Notice, ReadFailure } from '../ui/notice.js';
import { State } from '../ui/state.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';

type MasterKey = SecretsStatus['keys'][number];

const columns: Column<MasterKey>[] = [
  { title: 'Key', names: true, cellClass: 'breaks', cell: ({ name }) => name },
  { title: 'Fingerprint', class: 'opt', cellClass: 'mono', cell: ({ fingerprint }) => fingerprint },
  { title: 'Status', cell: purposeOf },
  {
    title: 'Members',
    cell: ({ missingOn, inUse, dataKeys }) =>
      missingOn.length === 0 ? (
        <State tone="ok">on all members</State>
      ) : (
        <State tone={inUse || dataKeys > 0 ? 'bad' : 'rest'}>missing on {list(missingOn)}</State>
      ),
  },
];

function purposeOf({ inUse, dataKeys }: MasterKey): string {
  if (inUse) return 'in use';
  return dataKeys > 0 ? `still wraps ${count(dataKeys, 'data key')}` : 'needed only for older backups, if any';
}

/** The master keys page, which shows whether every member can decrypt the secrets. */
export function MasterKeys() {
  const live = useLive(() => api('GET /secrets', {}), [], useSlowPoll());
  const { keys, problems = [] } = live.data ?? {};
  const used = keys?.find(({ inUse }) => inUse);
  const heading = used ? `Secrets are encrypted with master key ${used.name}` : 'No master key is in use yet';
  return (
    <>
      <Head title="Master keys" heading={keys && heading} crumbs={namespaceCrumbs()}>
        Each member reads the master keys from a file. Keep a copy separate from your backups.
      </Head>
      <ReadFailure what="the master keys" of={live} />
      {problems.map((problem) => (
        <Notice key={problem} tone="warn">
          {sentence(problem)}
        </Notice>
      ))}
      {!live.error && keys?.length !== 0 && (
        <Table
          label="Master keys"
          columns={columns}
          rows={keys}
          keyOf={({ name, fingerprint }) => `${name} ${fingerprint}`}
        />
      )}
      {keys && <NewKey title={used ? 'Rotate the master key' : 'Set up a master key'} taken={keys} />}
    </>
  );
}

function NewKey({ title, taken }: { title: string; taken: readonly MasterKey[] }) {
  // Freeze the suggested master key name, so that it does not change once the user runs the command that creates the
  // key.
  const [name] = useState(`k${Math.max(0, ...taken.map((key) => Number(key.name.slice(1)) || 0)) + 1}`);
  return (
    <Section title={title}>
      <ol class="steps card">
        <Step title="Generate a key and copy secrets.keys to every member">
          <p>Run this in the directory of cluster.yml.</p>
          <Command words={['quorate', 'secrets', 'keygen', name]} />
        </Step>
        <Step title="Activate the key">
          <Command words={quorate('secrets', 'use', name)} />
        </Step>
      </ol>
    </Section>
  );
}
