import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { forcedSafeguards } from '../../base/forced-undo.js';
import type { UndoPlan, UndoStep } from '../../wire/http/undo.js';
import type { Live } from '../data/use-live.js';
import { Comment } from '../documents/comment.js';
import { useAuthor } from '../documents/permissions.js';
import { withoutFlags } from '../text/advice.js';
import { count, sentence } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Checkbox } from '../ui/checkbox.js';
import { Loading } from '../ui/loading.js';
import { Name } from '../ui/name.js';
import { Notice, ReadFailure } from '../ui/notice.js';
import { State } from '../ui/state.js';
import { WriteDialog } from '../ui/write-dialog.js';
import { changeHref } from './links.js';
import { useOverride } from './use-override.js';
import { maxOpenDiffs, SchemaDiff, VersionDiff } from './version-diff.js';

const stepsAtOnce = 20;
const overridable: readonly UndoStep['kind'][] = ['document', 'schema', 'settings'];

interface Confirmation {
  /** Makes the write fail if it would differ from the preview. */
  readonly ifPlan: string;
  readonly comment: string | undefined;
  readonly author: string | undefined;
  readonly override: string | undefined;
  readonly requestId: string;
}

interface Props {
  readonly title: string;
  readonly button: string;
  readonly harms?: boolean;
  /** The result of a dry run. Its data is null while the form is incomplete. */
  readonly preview: Live<UndoPlan | null>;
  /** The reason why the form is incomplete. */
  readonly problem?: string | false | undefined;
  readonly apply: (
    confirmation: Confirmation,
    accepted: { plan: UndoPlan; force: boolean; partial: boolean },
  ) => Promise<unknown>;
  readonly override: ReturnType<typeof useUndoOverride>;
  /** Further checkboxes, shown after the preview. */
  readonly options?: ComponentChildren;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

export function isTaken({ blocked, action }: UndoStep): boolean {
  return !blocked && action !== 'none';
}

export function useUndoOverride() {
  return useOverride('Bypasses the freeze, release policy or review that blocks a step. It is audited.');
}

/** Previews an undo or a rollback, and applies exactly the previewed steps. */
export function PlanDialog({ preview, problem, apply, override, options, children, ...dialog }: Props) {
  const [comment, setComment] = useState('');
  const author = useAuthor();
  const plan = problem ? undefined : preview.data;
  const force = useConsent(plan);
  const partial = useConsent(plan);
  const again = useConsent(plan);
  const steps = plan?.steps ?? [];
  const blocked = steps.filter((step) => step.blocked).length;
  const possible = steps.filter(isTaken);
  const discards = possible.some((step) => step.changedSince);
  const repeats = possible.some((step) => step.recentRollback);
  const disabled =
    problem ||
    (!plan && 'There is no preview yet') ||
    (possible.length === 0 && 'Nothing can be changed') ||
    (discards && !force.checked && 'Confirm that the later changes are discarded') ||
    (repeats && !again.checked && 'Confirm that you want to roll back again') ||
    (blocked > 0 && !partial.checked && 'Some steps are blocked');
  const send = async (requestId: string) => {
    if (!plan) return;
    const confirmation = {
      ifPlan: plan.token,
      comment: comment || undefined,
      author,
      override: override.reason,
      requestId,
    };
    await apply(confirmation, { plan, force: force.checked, partial: partial.checked });
  };
  return (
    <WriteDialog {...dialog} busy="Applying…" whether="the steps were applied" disabled={disabled} send={send}>
      {children}
      {!problem && <ReadFailure what="the preview" of={preview} />}
      {!problem && !plan && !preview.error && <Loading what="the preview" />}
      {plan && <Preview of={plan} />}
      {plan && <Left of={plan} />}
      {discards && <Checkbox {...force}>Discard the later changes{forcedSafeguards(possible)}</Checkbox>}
      {repeats && <Checkbox {...again}>Roll back again</Checkbox>}
      {blocked > 0 && possible.length > 0 && <Checkbox {...partial}>Skip {count(blocked, 'blocked step')}</Checkbox>}
      {options}
      {override.field(steps.some((step) => overridable.includes(step.kind) && step.action !== 'none' && step.blocked))}
      <Comment value={comment} onChange={setComment} />
    </WriteDialog>
  );
}

/** Offers to widen a rollback, if it would otherwise split a change. */
export function WholeChange({
  of,
  ...box
}: {
  of: UndoPlan | null | undefined;
  checked: boolean;
  onChange: (checked: boolean) => void;
}) {
  // The checkbox must keep the focus while the next preview loads.
  const others = useRef(0);
  if (of) others.current = of.restOfChange ?? 0;
  if (others.current === 0) return null;
  return (
    <Checkbox {...box}>Undo the whole change, which has {count(others.current, 'more entry', 'more entries')}</Checkbox>
  );
}

/** The state of a checkbox that holds for one plan only, so that a new preview asks again. */
function useConsent(plan: UndoPlan | null | undefined) {
  const [token, setToken] = useState<string>();
  return {
    checked: token !== undefined && token === plan?.token,
    onChange: (checked: boolean) => setToken(checked ? plan?.token : undefined),
  };
}

function Preview({ of: { steps, warnings, revisions, left = [] } }: { of: UndoPlan }) {
  const [maxSteps, setMaxSteps] = useState(stepsAtOnce);
  if (steps.length + warnings.length + left.length === 0)
    return <Notice>There is nothing to change: it is already in that state.</Notice>;
  const blockedFirst = steps.toSorted((a, b) => Number(!a.blocked) - Number(!b.blocked));
  return (
    <>
      {warnings.map((warning) => (
        <Notice key={warning} tone="warn">
          {sentence(warning)}
        </Notice>
      ))}
      {steps.length === 0 && <Notice>This would change nothing.</Notice>}
      <ul class="preview" aria-label="Preview">
        {blockedFirst.slice(0, maxSteps).map((step) => (
          <Step
            key={`${step.kind} ${step.namespace} ${step.name} ${step.instance}`}
            of={step}
            showsDiff={steps.length <= maxOpenDiffs}
          />
        ))}
      </ul>
      {steps.length > maxSteps && (
        <Button kind="bare" onClick={() => setMaxSteps(2 * maxSteps)}>
          and {count(steps.length - maxSteps, 'more step')}
        </Button>
      )}
      {steps.length > 1 && revisions > 0 && (
        <p class="hint">
          {revisions === 1
            ? 'The steps are applied atomically, in one revision.'
            : `The steps take ${count(revisions, 'revision')}, so consumers can see some before others.`}
        </p>
      )}
    </>
  );
}

/** The entries that stay in effect. Each links to its own page, which has its undo button. */
function Left({ of: { left = [], moreLeft = 0 } }: { of: UndoPlan }) {
  if (left.length === 0) return null;
  return (
    <div class="field">
      <strong>These changes stay in effect</strong>
      <ul class="left" aria-label="Changes that stay in effect">
        {left.map(({ id, summary, undoable, remedy }) => (
          <li key={id}>
            <a href={changeHref({ id })}>
              #{id} {summary}
            </a>
            {!undoable && <p class="hint">No undo: {remedy}</p>}
          </li>
        ))}
        {moreLeft > 0 && <li>and {moreLeft} more</li>}
      </ul>
    </div>
  );
}

function Step({ of, showsDiff }: { of: UndoStep; showsDiff: boolean }) {
  const { namespace, name, fromVersion = 0, toVersion = 0, remerged, mergedText } = of;
  const isTooLarge = remerged && mergedText === undefined;
  const hasContent = remerged || ['restore', 'recreate', 'delete'].includes(of.action);
  const hasDiff = of.kind === 'document' && !of.blocked && hasContent && !isTooLarge;
  const cautions = [of.changedSince ?? [], of.warnings].flat();
  return (
    <li>
      <p>
        <strong>
          {name ? <Name namespace={namespace} name={of.instance ? `${name}/${of.instance}` : name} /> : namespace}
        </strong>
        : {of.summary}
      </p>
      {of.blocked && <State tone="bad">Blocked: {withoutFlags(of.blocked)}</State>}
      {cautions.map((caution) => (
        <State key={caution} tone="warn">
          {sentence(caution)}
        </State>
      ))}
      {of.kind === 'schema' && <SchemaDiff before={of.fromText} after={of.toText} startsOpen={showsDiff} />}
      {isTooLarge && <p class="hint">No diff: the merged values are too large for a preview.</p>}
      {hasDiff && (
        <VersionDiff
          label="Diff"
          startsOpen={showsDiff}
          name={{ namespace, key: name }}
          from={fromVersion}
          to={toVersion}
          toText={mergedText}
        />
      )}
    </li>
  );
}
