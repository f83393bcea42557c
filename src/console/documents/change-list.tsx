import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { useLive } from '../data/use-live.js';
import { count } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Section } from '../ui/layout.js';
import { Loading } from '../ui/loading.js';
import { ReadFailure } from '../ui/notice.js';
import { type Content, noContent } from './content.js';
import { Diff, useChange } from './diff.js';
import { DocumentLink } from './document-link.js';
import { type DocumentName, fullName } from './names.js';
import { readHistory, readVersion } from './versions.js';

export interface ListedChange extends DocumentName {
  /** The version that the change is based on, or 0 for a new document. */
  readonly base: number;
  /** The new version's number or content. Undefined if it is no longer retained. */
  readonly after: number | Content | undefined;
  readonly note?: ComponentChildren;
}

/** The number of changes that are expanded initially. The others load when they are opened. */
const openAtFirst = 3;

/** Shows a diff for each document in a release or proposal. */
export function ChangeList({ changes }: { changes: readonly ListedChange[] }) {
  return (
    <Section title={count(changes.length, 'change')}>
      {changes.map((change, at) => (
        <Entry key={fullName(change)} change={change} opened={at < openAtFirst} />
      ))}
    </Section>
  );
}

function Entry({ change, opened }: { change: ListedChange; opened: boolean }) {
  const [open, setOpen] = useState(opened);
  return (
    <div class="change">
      <div class="title">
        <h3 class="breaks">
          <DocumentLink to={change} />
        </h3>
        {!open && (
          <Button kind="bare" onClick={() => setOpen(true)}>
            Show changes
          </Button>
        )}
      </div>
      {open && (
        <>
          {change.note}
          <ChangeDiff of={change} />
        </>
      )}
    </div>
  );
}

function ChangeDiff({ of }: { of: ListedChange }) {
  const read = useLive(() => readSides(of), [of.base, of.after === undefined]);
  const [before, after] = read.data ?? [];
  const change = useChange(before ?? noContent, after ?? noContent);
  if (!read.data) return read.error ? <ReadFailure what="the change" of={read} /> : <Loading what="the change" />;
  if (!after) return <p class="quiet">The content is no longer retained.</p>;
  return (
    <>
      {after === noContent && <p class="lead">This change deletes the document.</p>}
      {!before && <p class="lead">Version {of.base} is no longer retained, so the full text is shown.</p>}
      <Diff label={`Changes to ${fullName(of)}`} of={change} />
    </>
  );
}

async function readSides({ namespace, key, base, after }: ListedChange): Promise<(Content | undefined)[]> {
  const { kept } = await readHistory({ namespace, key });
  const contentAt = async (wanted: number) => {
    const summary = kept.find(({ version }) => version === wanted);
    return summary && (await readVersion(summary)).content;
  };
  return Promise.all([base === 0 ? noContent : contentAt(base), typeof after === 'number' ? contentAt(after) : after]);
}
