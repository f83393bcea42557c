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
  /** The version that it was made for; 0: none. */
  readonly base: number;
  /** A version of the history, or a content; undefined if it is not kept. */
  readonly after: number | Content | undefined;
  readonly note?: ComponentChildren;
}

/** Of more changes than these, each is read when it is opened. */
const openAtFirst = 3;

/** What a release or a proposal does to each of its documents. */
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
            See the change
          </Button>
        )}
      </div>
      {open && (
        <>
          {change.note}
          <Comparison of={change} />
        </>
      )}
    </div>
  );
}

function Comparison({ of }: { of: ListedChange }) {
  const read = useLive(() => readSides(of), [of.base, of.after === undefined]);
  const [before, after] = read.data ?? [];
  const change = useChange(before ?? noContent, after ?? noContent);
  if (!read.data) return read.error ? <ReadFailure what="the change" of={read} /> : <Loading what="the change" />;
  if (!after) return <p class="quiet">Its content is no longer kept.</p>;
  return (
    <>
      {after === noContent && <p class="lead">It deletes the document.</p>}
      {!before && <p class="lead">Version {of.base} is no longer kept, so this is the whole text.</p>}
      <Diff label={`Changes of ${fullName(of)}`} of={change} />
    </>
  );
}

async function readSides({ namespace, key, base, after }: ListedChange): Promise<(Content | undefined)[]> {
  const kept = await readHistory({ namespace, key });
  const contentAt = async (wanted: number) => {
    const summary = kept.find(({ version }) => version === wanted);
    return summary && (await readVersion(summary)).content;
  };
  return Promise.all([base === 0 ? noContent : contentAt(base), typeof after === 'number' ? contentAt(after) : after]);
}
