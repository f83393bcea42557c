import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import type { DocumentSummary } from '../../wire/http/documents.js';
import { now } from '../data/live.js';
import { useStore } from '../data/store.js';
import { number } from '../text/words.js';
import { Button } from '../ui/button.js';
import { TextFilter, useParameter } from '../ui/filters.js';
import { Icon } from '../ui/icon.js';
import { moveFocus } from '../ui/move-focus.js';
import { Steady } from '../ui/steady.js';
import { manyRows } from '../ui/table.js';
import { Time } from '../ui/time.js';
import { useDrafts } from './drafts.js';
import { documentHref, fullName } from './names.js';

const freshMs = 600_000;
/** With this many documents or fewer, all folders start expanded. */
const fewDocuments = 20;
let collator: Intl.Collator | undefined;

function compare(one: string, other: string): number {
  // Create the collator lazily, because it takes 20 ms and other areas do not need it.
  collator ??= new Intl.Collator('en', { numeric: true });
  return collator.compare(one, other);
}

interface Branch {
  /** The prefix that all names in this branch share, such as "prod/checkout/". */
  readonly prefix: string;
  readonly documents: readonly DocumentSummary[];
  /** The name of the open document. */
  readonly current: string | undefined;
  readonly unfolded: boolean;
  readonly classOf: (document: DocumentSummary) => string | undefined;
}

/** The filter is the tree's only tab stop, and the arrow keys move through the entries. */
export function Tree(props: { documents: Branch['documents'] | undefined; asked: string; current: Branch['current'] }) {
  const { documents, asked, current } = props;
  const filtered = useParameter('q') !== '';
  return (
    <nav class="tree" aria-label="Documents" onKeyDown={moveFocus}>
      <TextFilter label="Filter documents" placeholder="Filter, or ↓ to browse" />
      {documents && (
        <Steady key={asked} rows={documents} keyOf={fullName}>
          {(shown, classOf) => {
            const unfolded = shown.length <= (filtered ? manyRows : fewDocuments);
            return <Entries prefix="" documents={shown} current={current} unfolded={unfolded} classOf={classOf} />;
          }}
        </Steady>
      )}
      {current && filtered && documents?.length === 0 && <p class="hint">No matching documents</p>}
    </nav>
  );
}

function Entries(branch: Branch) {
  const { prefix, documents, current } = branch;
  const { folders, leaves } = useMemo(() => entriesOf(prefix, documents), [prefix, documents]);
  const [limit, setLimit] = useState(manyRows);
  const shownFolders = folders.filter(([name], at) => at < limit || current?.startsWith(name));
  const shownLeaves = leaves.filter((leaf, at) => folders.length + at < limit || fullName(leaf) === current);
  const rest = folders.length + leaves.length - shownFolders.length - shownLeaves.length;
  return (
    <ul>
      {shownFolders.map(([name, below]) => (
        <Folder
          key={name}
          {...branch}
          prefix={name}
          documents={below}
          parent={prefix}
          alone={below.length === documents.length}
        />
      ))}
      {shownLeaves.map((leaf) => (
        <Leaf key={leaf.key} document={leaf} of={branch} />
      ))}
      {rest > 0 && (
        <li>
          <Button kind="bare" onClick={() => setLimit(limit + manyRows)}>
            and {number(rest)} more
          </Button>
        </li>
      )}
    </ul>
  );
}

function Folder({ parent, alone, ...branch }: Branch & { parent: string; alone: boolean }) {
  const holdsCurrent = branch.current?.startsWith(branch.prefix) ?? false;
  const [open, setOpen] = useState(branch.unfolded || alone || holdsCurrent);
  useLayoutEffect(() => setOpen((was) => was || holdsCurrent), [branch.current]);
  const label = branch.prefix.slice(parent.length, -1);
  return (
    <li>
      <details open={open} onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary tabIndex={-1}>
          <Icon name="turn" class="turn" />
          {parent ? label : <b>{label}</b>}
          {!parent && <span class="n">{number(branch.documents.length)}</span>}
        </summary>
        {open && <Entries {...branch} />}
      </details>
    </li>
  );
}

function Leaf({ document, of }: { document: DocumentSummary; of: Branch }) {
  const name = fullName(document);
  const isEdited = useDrafts().some((draft) => fullName(draft.name) === name);
  const isFresh = useStore(now) - document.publishedAtMs < freshMs;
  return (
    <li class={of.classOf(document)}>
      <a
        href={documentHref(document, { q: useParameter('q') })}
        tabIndex={-1}
        aria-current={name === of.current ? 'page' : undefined}
      >
        {name.slice(of.prefix.length)}
        {(isEdited || isFresh) && (
          <span class="fresh">{isEdited ? 'edited' : <Time at={document.publishedAtMs} />}</span>
        )}
      </a>
    </li>
  );
}

function entriesOf(prefix: string, documents: readonly DocumentSummary[]) {
  const folders = new Map<string, DocumentSummary[]>();
  const leaves: DocumentSummary[] = [];
  for (const document of documents) {
    const name = fullName(document);
    // Search for the next slash one character past the prefix, so that "a//b" and "a/" do not create unnamed tree
    // entries.
    const folder = name.slice(0, name.indexOf('/', prefix.length + 1) + 1);
    if (folder === '' || folder === name) leaves.push(document);
    else if (folders.has(folder)) folders.get(folder)?.push(document);
    else folders.set(folder, [document]);
  }
  return {
    folders: [...folders].sort(([one], [other]) => compare(one, other)),
    leaves: leaves.sort((one, other) => compare(one.key, other.key)),
  };
}
