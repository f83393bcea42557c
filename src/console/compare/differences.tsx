import { useState } from 'preact/hooks';
import { limits } from '../../base/limits.js';
import { PromotionRules } from '../../base/promotion/rules.js';
import type { ComparedDocument } from '../../wire/http/compare.js';
import { setQuery } from '../frame/router.js';
import { count, list, number } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Empty, NoMatch } from '../ui/empty.js';
import { matcher, TextFilter, useParameter } from '../ui/filters.js';
import { Loading } from '../ui/loading.js';
import { Notice, ReadFailure } from '../ui/notice.js';
import { ComparedEntry } from './compared-entry.js';
import { CopyReview } from './copy-review.js';
import {
  type ComparedNamespaces,
  type Direction,
  hasLayers,
  identityOf,
  notCopiedReason,
  useComparison,
} from './use-comparison.js';

const entriesAtOnce = 100;

/** Lists the documents that differ, and leads to the review of the selected ones. */
export function Differences({ direction }: { direction: Direction }) {
  const comparison = useComparison(direction);
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());
  // The review keeps the documents as they were selected, whatever changes afterward.
  const [reviewed, setReviewed] = useState<readonly ComparedDocument[]>();
  const [copied, setCopied] = useState(0);
  const leaveReview = (copiedCount: number) => {
    setReviewed(undefined);
    setCopied(copiedCount);
    if (copiedCount > 0) setSelected(new Set());
    document.querySelector('main')?.focus();
  };
  if (reviewed) return <CopyReview direction={direction} documents={reviewed} onClose={leaveReview} />;
  return (
    <>
      {copied > 0 && (
        <Notice>
          Published {count(copied, 'change')} in {direction.target}.
        </Notice>
      )}
      <ReadFailure what="the comparison" of={comparison} />
      {comparison.data ? (
        <Entries {...{ direction, selected }} of={comparison.data} onSelect={setSelected} onReview={setReviewed} />
      ) : (
        !comparison.error && <Loading what="the comparison" />
      )}
    </>
  );
}

interface EntriesProps {
  readonly direction: Direction;
  readonly of: ComparedNamespaces;
  readonly selected: ReadonlySet<string>;
  readonly onSelect: (selected: ReadonlySet<string>) => void;
  readonly onReview: (documents: readonly ComparedDocument[]) => void;
}

function Entries({ direction, of, selected, onSelect, onReview }: EntriesProps) {
  const [maxEntries, setMaxEntries] = useState(entriesAtOnce);
  const matches = matcher(useParameter('key'));
  const matching = of.documents.filter(({ key }) => matches(key.toLowerCase()));
  const chosen = of.documents.filter((each) => selected.has(identityOf(each)) && !notCopiedReason(each));
  const rules = new PromotionRules(direction, of.documents);
  // A deletion should be a decision about that one document too.
  const routine = matching.filter((each) => each.source && !rules.onlyByNameReason(each) && !notCopiedReason(each));
  const toggle = (id: string) =>
    onSelect(new Set(selected.has(id) ? [...selected].filter((other) => other !== id) : [...selected, id]));
  const tooMany =
    chosen.length > limits.changesPerPublish && `One copy can include at most ${limits.changesPerPublish} documents`;
  return (
    <>
      <p class="lead breaks" role="status">
        {summaryOf(direction, of)}
        {of.documents.length > 0 && ` The diffs show what a copy would change in ${direction.target}.`}
        {of.restricted && ' Only the documents that you may read in both namespaces are compared.'}
      </p>
      {of.documents.length === 0 ? (
        <Empty>There is nothing to copy.</Empty>
      ) : (
        <div class="filters">
          <TextFilter name="key" label="Filter by key" />
          {of.documents.some(hasLayers) && <LayerModeField direction={direction} />}
          <Button
            disabled={routine.length === 0 && 'Secrets, layers and deletions must be selected one by one'}
            onClick={() => onSelect(new Set([...selected, ...routine.map(identityOf)]))}
          >
            Select all
          </Button>
          <Button disabled={chosen.length === 0 && 'Nothing is selected'} onClick={() => onSelect(new Set())}>
            Clear
          </Button>
          <Button
            kind="main"
            disabled={tooMany || (chosen.length === 0 && 'Select documents first')}
            onClick={() => onReview(chosen)}
          >
            Review {chosen.length > 0 ? count(chosen.length, 'change') : 'changes'}
          </Button>
        </div>
      )}
      {tooMany && <Notice tone="warn">{tooMany}. Clear the selection and use the filter.</Notice>}
      {of.documents.length > 0 && matching.length === 0 && (
        <NoMatch what="document" onClear={() => setQuery({ key: '' })} />
      )}
      {matching.slice(0, maxEntries).map((each, at) => (
        <ComparedEntry
          key={each.key}
          direction={direction}
          rules={rules}
          of={each}
          position={at}
          selection={{ checked: chosen.includes(each), toggle: () => toggle(identityOf(each)) }}
        />
      ))}
      {matching.length > maxEntries && (
        <p class="field">
          <Button onClick={() => setMaxEntries(2 * maxEntries)}>
            Show more ({number(matching.length - maxEntries)} hidden)
          </Button>
        </p>
      )}
    </>
  );
}

function LayerModeField({ direction: { source, target, layers = 'keep' } }: { direction: Direction }) {
  return (
    <select
      aria-label="Layer mode"
      value={layers}
      onChange={(event) => setQuery({ layers: event.currentTarget.value })}
    >
      <option value="keep">Keep the layers in {target}</option>
      <option value="copy">Copy the layers from {source}</option>
      <option value="flatten">Flatten: copy merged values</option>
    </select>
  );
}

function summaryOf({ source, target }: Direction, { documents, identical }: ComparedNamespaces): string {
  const words = {
    DIFFERENT: 'different',
    ONLY_IN_SOURCE: `only in ${source}`,
    ONLY_IN_TARGET: `only in ${target}`,
    UNKNOWN: 'not compared',
  };
  const totals = Object.entries(words).flatMap(([state, word]) => {
    const { length } = documents.filter((each) => each.state === state);
    return length > 0 ? `${number(length)} ${word}` : [];
  });
  return `${count(documents.length + identical, 'document')}: ${list([...totals, `${number(identical)} identical`])}.`;
}
