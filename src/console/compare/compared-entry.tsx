import { useId, useState } from 'preact/hooks';
import { partToCopy } from '../../base/documents/layer-modes.js';
import { pathPartsOf } from '../../base/promotion/path-parts.js';
import type { PromotionRules } from '../../base/promotion/rules.js';
import type { ComparedDocument } from '../../wire/http/compare.js';
import { useLive } from '../data/use-live.js';
import { noContent } from '../documents/content.js';
import { Diff, useChange } from '../documents/diff.js';
import { documentHref, releaseHref } from '../documents/names.js';
import { useMayPublish } from '../documents/permissions.js';
import { list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Loading } from '../ui/loading.js';
import { Notice, ReadFailure } from '../ui/notice.js';
import { CopyPathsDialog } from './copy-paths.js';
import { readContent } from './read-content.js';
import { type Direction, hasSecret, identityOf, notCopiedReason } from './use-comparison.js';

/** The number of diffs that are expanded initially. The others load when they are opened. */
const openAtFirst = 5;

interface Props {
  readonly direction: Direction;
  readonly rules: PromotionRules;
  readonly of: ComparedDocument;
  readonly position: number;
  /** Undefined in the review, where the selection is fixed. */
  readonly selection?: { readonly checked: boolean; toggle(): void };
}

/** One document, with the diff that copying it would apply to the target. */
export function ComparedEntry({ direction, rules, of, position, selection }: Props) {
  const [open, setOpen] = useState(position < openAtFirst);
  const [copyingPaths, setCopyingPaths] = useState<ComparedDocument>();
  const id = useId();
  const mayPublish = useMayPublish({ namespace: direction.target, key: of.key });
  const parts = pathPartsOf(of);
  const isLayer = rules.onlyByNameReason(of) === 'layer';
  const { key } = of;
  const reason = notCopiedReason(of);
  const sides = [
    { namespace: direction.source, stored: of.source },
    { namespace: direction.target, stored: of.target },
  ];
  return (
    <section class="compared" aria-label={key}>
      <div class="title">
        {selection && (
          <input
            type="checkbox"
            aria-label={`${of.source ? 'Copy' : 'Delete'} ${key}`}
            aria-describedby={reason && id}
            disabled={reason !== undefined}
            checked={selection.checked}
            onChange={selection.toggle}
          />
        )}
        <h2 class="breaks">{key}</h2>
        <span class="quiet breaks">{stateOf(direction, of, !selection)}</span>
        <span class="more">
          {selection && mayPublish && typeof parts !== 'string' && !of.upToDate && (
            <Button kind="bare" writes onClick={() => setCopyingPaths(of)}>
              Copy single values
            </Button>
          )}
          {!hasSecret(of) && (
            <Button kind="bare" onClick={() => setOpen(!open)}>
              {open ? 'Hide diff' : 'Show diff'}
            </Button>
          )}
        </span>
      </div>
      <p class="hint breaks">
        {sides.map(
          ({ namespace, stored }) =>
            stored && (
              <span key={namespace}>
                <a href={documentHref({ namespace, key })}>
                  Version {stored.version} in {namespace}
                </a>
                {stored.openRelease && (
                  <>
                    ; its open{' '}
                    <a href={releaseHref({ namespace, id: stored.openRelease })}>release {stored.openRelease}</a> is not
                    compared
                  </>
                )}
                .{' '}
              </span>
            ),
        )}
        {notesOf(direction, of).join(' ')} <span id={id}>{reason}</span>
      </p>
      {isLayer && (
        <Notice tone={selection ? undefined : 'warn'}>
          This is a layer in {direction.target}, so it may hold values that are specific to that environment.
          {selection && ' “Select all” leaves it out.'}
        </Notice>
      )}
      {!reason &&
        rules.warningsOf(of).map((warning) => (
          <Notice key={warning} tone="warn">
            {warning}.
          </Notice>
        ))}
      {copyingPaths && (
        <CopyPathsDialog direction={direction} of={copyingPaths} onClose={() => setCopyingPaths(undefined)} />
      )}
      {open && !hasSecret(of) && <Contents direction={direction} of={of} />}
    </section>
  );
}

function stateOf({ source, target }: Direction, { state }: ComparedDocument, isReview: boolean): string {
  if (state === 'ONLY_IN_SOURCE') return isReview ? `Will be added to ${target}` : `Only in ${source}`;
  if (state === 'ONLY_IN_TARGET')
    return isReview ? `Will be deleted from ${target}` : `Only in ${target}; select to delete`;
  if (isReview) return `Will be changed in ${target}`;
  return state === 'UNKNOWN' ? 'Not compared' : 'Different';
}

function notesOf(direction: Direction, of: ComparedDocument): string[] {
  const { source, target, differences } = of;
  const both = (property: (side: typeof source) => string | undefined) =>
    `${property(source) || 'none'} in ${direction.source}, ${property(target) || 'none'} in ${direction.target}.`;
  const secretIn = differences.includes('secret') ? ` in ${source?.secret ? direction.source : direction.target}` : '';
  const showsLayers = differences.includes('layers') || (!target && Boolean(source?.layers.length));
  return [
    hasSecret(of) && `A secret${secretIn}, so the values are not shown.${source ? ' A copy is encrypted too.' : ''}`,
    differences.includes('type') && `Content type: ${both((side) => side?.contentType)}`,
    showsLayers && `Layers: ${both((side) => list(side?.layers ?? [], 16))}`,
    showsLayers && layerEffect(direction, of),
    showsOwnValues(direction, of) && 'The diff shows only own values.',
  ].filter((note) => note !== false);
}

function layerEffect({ layers = 'keep', target }: Direction, of: ComparedDocument): string {
  if (layers === 'keep' && of.target) return `A copy does not change the layers in ${target}.`;
  return layers === 'flatten' ? 'A copy has no layers.' : 'A copy gets the layers of the source.';
}

/** True if a copy writes the own values. If both sides have equal own values, the merged values explain more. */
function showsOwnValues({ layers }: Direction, of: ComparedDocument): boolean {
  return partToCopy(of, layers) !== 'value' && (!of.target?.layers.length || of.differences.includes('overrides'));
}

function Contents({ direction, of }: Pick<Props, 'direction' | 'of'>) {
  const { key } = of;
  const ownValues = showsOwnValues(direction, of);
  const contentAt = (namespace: string, stored: ComparedDocument['source']) =>
    readContent({ namespace, key }, stored, ownValues);
  const read = useLive(
    () => Promise.all([contentAt(direction.target, of.target), contentAt(direction.source, of.source)]),
    [identityOf(of), ownValues],
  );
  const change = useChange(read.data?.[0] ?? noContent, read.data?.[1] ?? noContent);
  if (!read.data) return read.error ? <ReadFailure what="the diff" of={read} /> : <Loading what="the diff" />;
  return <Diff label={`Changes to ${direction.target}/${key}`} of={change} />;
}
