import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { api } from '../data/api.js';
import { useLive } from '../data/use-live.js';
import { contentOf, noContent } from '../documents/content.js';
import { Diff, useChange } from '../documents/diff.js';
import { type DocumentName, fullName } from '../documents/names.js';
import { contentOfDocument } from '../documents/versions.js';
import { Loading } from '../ui/loading.js';
import { ReadFailure } from '../ui/notice.js';

/** A release can have many documents, and each open diff takes two requests. */
export const maxOpenDiffs = 3;

interface Props {
  readonly name: DocumentName;
  /** A version, or 0 if the document does not exist on that side. */
  readonly from: number;
  readonly to: number;
  /** A value that has no version yet. It replaces that of `to`. */
  readonly toText?: string | undefined;
}

interface Disclosure {
  readonly label: string;
  readonly startsOpen: boolean;
}

interface Texts {
  readonly before?: string | undefined;
  readonly after?: string | undefined;
}

/** A collapsible diff of two versions. They are read when it is opened. */
export function VersionDiff({ label, startsOpen, ...versions }: Props & Disclosure) {
  return (
    <Collapsible label={label} startsOpen={startsOpen}>
      <LoadedDiff {...versions} />
    </Collapsible>
  );
}

export function SchemaDiff({ startsOpen, ...texts }: Texts & Pick<Disclosure, 'startsOpen'>) {
  return (
    <Collapsible label="Diff" startsOpen={startsOpen}>
      <TextDiff {...texts} />
    </Collapsible>
  );
}

function Collapsible({ label, startsOpen, children }: Disclosure & { children: ComponentChildren }) {
  const [isOpen, setOpen] = useState(startsOpen);
  return (
    <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{label}</summary>
      {isOpen && children}
    </details>
  );
}

export function TextDiff({ before, after }: Texts) {
  return <Diff label="Changes to the schema" of={useChange(useContent(before), useContent(after))} />;
}

function useContent(text = '') {
  return useMemo(() => contentOfText(text), [text]);
}

function contentOfText(text: string) {
  return contentOf(new TextEncoder().encode(text));
}

export function LoadedDiff({ name: { namespace, key }, from, to, toText }: Props) {
  const read = async (version: number) =>
    version
      ? contentOfDocument(await api('GET /documents/{namespace}/{key...}', { namespace, key, version, stale: true }))
      : noContent;
  const live = useLive(
    () => Promise.all([read(from), toText === undefined ? read(to) : contentOfText(toText)]),
    [namespace, key, from, to, toText],
  );
  const [before = noContent, after = noContent] = live.data ?? [];
  const change = useChange(before, after);
  const target = toText === undefined ? to : 'its new value';
  if (live.data)
    return <Diff label={`${fullName({ namespace, key })} from version ${from} to ${target}`} of={change} />;
  if (live.error?.status === 404) return <p class="hint">No diff: one of the two versions is no longer retained.</p>;
  return live.error ? <ReadFailure what="the diff" of={live} /> : <Loading what="the diff" />;
}
