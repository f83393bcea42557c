import type { ComponentChildren } from 'preact';
import type { DocumentChange } from '../../wire/http/documents.js';
import { api } from '../data/api.js';
import { ReleasePreview } from '../releases/preview.js';
import { useSettings } from '../rules/use-rules.js';
import { count } from '../text/words.js';
import { Button } from '../ui/button.js';
import { useForceOptions } from './force-options.js';
import { type DocumentName, documentHref, proposalHref, releaseHref } from './names.js';
import { useAuthor } from './permissions.js';
import { defaultPlan, type Plan, planProblems, rolloutOf, timesOf } from './plan.js';
import { PlanFields } from './plan-fields.js';

type Change = Omit<DocumentChange, 'key'>;

/** How a change is delivered: published immediately, as a canary release, or as a proposal. */
export interface Delivery {
  readonly fields: ComponentChildren;
  /** The reason why the change cannot be submitted, if any. */
  readonly problem: string | undefined;
  /** The UI labels for a canary release or proposal. Undefined if the change is published immediately. */
  readonly labels: { button: string; busy: string; whether: string; outlook: string } | undefined;
  /** Submits the change and returns the URL that shows the result. */
  send(change: Change, comment: string, requestId: string): Promise<string>;
}

/** @param chosen The delivery plan. Undefined until the user opens the rollout options. */
export function useDelivery(name: DocumentName, chosen: Plan | undefined, onChange: (plan: Plan) => void): Delivery {
  const { namespace, key } = name;
  const plan = chosen ?? defaultPlan;
  const author = useAuthor();
  const requiredApprovals = useSettings(namespace).data?.approvals ?? 0;
  const override = (requiredApprovals > 0 && plan.override.trim()) || undefined;
  const approvals = override ? 0 : requiredApprovals || Number(plan.reviewed);
  const rollout = rolloutOf(plan);
  const times = timesOf(plan);
  const isProposal = Boolean(approvals || override || times.at || times.until);
  const { boxes, attempt } = useForceOptions({ mayReplace: !isProposal });

  const send: Delivery['send'] = (change, comment, requestId) =>
    attempt(async ({ replace, again }) => {
      const common = { namespace, comment, author, again, requestId };
      const changes = [{ key, ...change }];
      if (isProposal) {
        const terms = { ...times, rollout, override, approvals: approvals || undefined };
        return proposalHref(await api('POST /proposals', { ...common, ...terms, changes }));
      }
      if (rollout)
        return releaseHref(
          (await api('POST /releases/{namespace}', { ...common, ...rollout, changes, replace })).release,
        );
      const { value, ifVersion } = change;
      if (value) await api('PUT /documents/{namespace}/{key...}', { ...common, ...change, key, value, replace });
      else await api('DELETE /documents/{namespace}/{key...}', { ...common, key, ifVersion, replace });
      return documentHref(name, { view: 'history' });
    });
  const problem = Object.values(planProblems(plan)).find(Boolean);
  // The preview of affected consumers does not depend on the document's content, so a placeholder change is sent
  // instead.
  const preview = rollout &&
    !problem && { namespace, changes: [{ key, delete: true as const }], ...rollout, skipChecks: true };
  const fields = (
    <>
      {chosen ? (
        <PlanFields name={name} plan={plan} approvals={requiredApprovals} onChange={onChange} />
      ) : (
        <p class="field">
          <Button onClick={() => onChange(defaultPlan)}>Rollout and schedule options</Button>
        </p>
      )}
      {preview && <ReleasePreview request={preview} />}
      {boxes}
    </>
  );
  return { fields, send, problem, labels: labelsOf(plan, approvals) };
}

export function publishLabels(version: number, outlook: string): NonNullable<Delivery['labels']> {
  return {
    button: `Publish version ${version}`,
    busy: 'Publishing…',
    whether: `version ${version} was published`,
    outlook,
  };
}

function labelsOf({ at, inSteps }: Plan, approvals: number): Delivery['labels'] {
  if (approvals > 0)
    return {
      button: 'Propose change',
      busy: 'Proposing…',
      whether: 'the change was proposed',
      outlook: `The change is published after it has ${count(approvals, 'approval')}.`,
    };
  if (at)
    return {
      button: 'Schedule change',
      busy: 'Scheduling…',
      whether: 'the change was scheduled',
      outlook: 'The change is published at the scheduled time.',
    };
  if (inSteps)
    return {
      button: 'Start release',
      busy: 'Starting…',
      whether: 'the release was started',
      outlook: 'Only the consumers in the first step receive the change now.',
    };
  return undefined;
}
