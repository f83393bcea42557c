import { useMemo, useState } from 'preact/hooks';
import { type Node, previewNode } from '../../base/formats/node.js';
import { Malformed } from '../../base/formats/tree.js';
import { type PathParts, pathPartsOf } from '../../base/promotion/path-parts.js';
import type { ComparedPath, PathComparison } from '../../base/promotion/paths.js';
import { sourceSecretsIn } from '../../base/promotion/rules.js';
import type { ComparedDocument } from '../../wire/http/compare.js';
import { useLive } from '../data/use-live.js';
import { type Content, noContent, withText } from '../documents/content.js';
import { ChangeDialog } from '../documents/dialogs.js';
import { Diff, useChange } from '../documents/diff.js';
import { hexOf } from '../text/bytes.js';
import { number, sentence } from '../text/words.js';
import { Loading } from '../ui/loading.js';
import { Notice, ReadFailure } from '../ui/notice.js';
import { useAddedReferences } from './added-references.js';
import { readContent } from './read-content.js';
import type { Direction } from './use-comparison.js';

const maxListed = 500;

interface Props {
  readonly direction: Direction;
  readonly of: ComparedDocument;
  readonly onClose: () => void;
}

/** Copies the chosen values of one structured document, and leaves the rest of the target as it is. */
export function CopyPathsDialog({ direction, of, onClose }: Props) {
  const { target } = direction;
  const { key } = of;
  const parts = pathPartsOf(of);
  const isOwnValues = (side: 'source' | 'target') => typeof parts !== 'string' && parts[side] === 'overrides';
  const contentAt = (side: 'source' | 'target') =>
    readContent({ namespace: direction[side], key }, of[side], isOwnValues(side));
  // The parsers are large, so they are loaded on first use.
  const read = useLive(
    () => Promise.all([contentAt('source'), contentAt('target'), import('../../base/promotion/paths.js')]),
    [key],
  );
  const comparison = useMemo(() => read.data && compare(parts, ...read.data), [read.data]);
  // The selection holds IDs, because each refresh of the documents creates new paths.
  const [chosen, setChosen] = useState<readonly string[]>([]);
  const edited = useMemo(() => {
    if (typeof comparison !== 'object' || chosen.length === 0) return undefined;
    const ids = new Set(chosen);
    return orReason(() => comparison.copy(comparison.paths.filter((each) => ids.has(idOf(each)))));
  }, [comparison, chosen]);
  const before = read.data?.[1] ?? noContent;
  const result = typeof edited === 'object' ? edited : undefined;
  const after = useMemo(() => (result ? withText(before, result.text) : before), [before, result]);
  const value = useMemo(() => ({ hex: hexOf(after.bytes) }), [after]);
  const change = useChange(before, after);
  const failure = [comparison, edited].find((each) => typeof each === 'string');
  const sourceSecrets = sourceSecretsIn(result?.text ?? '', direction, before.text);
  const references = useAddedReferences(direction, [{ key, sourceSecrets }]);
  const toggle = (id: string) =>
    setChosen(chosen.includes(id) ? chosen.filter((each) => each !== id) : [...chosen, id]);
  return (
    <ChangeDialog
      name={{ namespace: target, key }}
      change={{ value, ifVersion: of.target?.version, part: isOwnValues('target') ? 'own' : undefined }}
      title={`Copy values of ${key} to ${target}`}
      words={{ button: 'Publish', busy: 'Publishing…', whether: 'the values were copied', outlook: '' }}
      effect={`Everything else in ${isOwnValues('target') ? 'its own values' : 'the document'} stays as it is in ${target}.`}
      problem={result ? references.problem : (failure ?? 'Select values first')}
      onClose={onClose}
    >
      <ReadFailure what="the documents" of={read} />
      {!read.data && !read.error && <Loading what="the documents" />}
      {failure && <Notice tone="bad">{sentence(failure)}</Notice>}
      {typeof comparison === 'object' && (
        <PathList
          direction={direction}
          paths={comparison.paths.filter(({ differs }) => differs)}
          chosen={chosen}
          onToggle={toggle}
        />
      )}
      {references.fields}
      {result?.reformatted && (
        <Notice tone="warn">The document cannot be edited in place, so its comments and layout are lost.</Notice>
      )}
      {result && <Diff label={`Changes to ${target}/${key}`} of={change} />}
    </ChangeDialog>
  );
}

function PathList(props: {
  direction: Direction;
  paths: readonly ComparedPath[];
  chosen: readonly string[];
  onToggle: (id: string) => void;
}) {
  const { direction, paths, chosen, onToggle } = props;
  const shown = (node: Node | undefined) =>
    node ? <code>{previewNode(node)}</code> : <span class="quiet">not set</span>;
  if (paths.length === 0)
    return <p class="hint">All values are equal. The documents differ only in comments or layout.</p>;
  return (
    <fieldset class="paths">
      <legend>
        Values that differ, in {direction.target} → in {direction.source}
      </legend>
      {paths.slice(0, maxListed).map((each) => (
        <label class="checkbox" key={idOf(each)}>
          <input type="checkbox" checked={chosen.includes(idOf(each))} onChange={() => onToggle(idOf(each))} />
          <span class="breaks">
            <b>{each.name}</b> {shown(each.target)} → {shown(each.source)}
          </span>
        </label>
      ))}
      {paths.length > maxListed && (
        <p class="hint">{number(paths.length - maxListed)} more differ. Copy those with the CLI’s --path.</p>
      )}
    </fieldset>
  );
}

function idOf({ path }: ComparedPath): string {
  return JSON.stringify(path);
}

/** Returns the reason if the documents cannot be compared by value. */
function compare(
  parts: PathParts | string,
  { text: source }: Content,
  { text: target }: Content,
  paths: { readonly PathComparison: typeof PathComparison },
): PathComparison | string {
  if (typeof parts === 'string') return parts;
  if (source === undefined || target === undefined) return 'the document is not text in a known encoding';
  return orReason(() => new paths.PathComparison(parts.format, source, target));
}

function orReason<Result>(step: () => Result): Result | string {
  try {
    return step();
  } catch (error) {
    if (error instanceof Malformed) return error.message;
    throw error;
  }
}
