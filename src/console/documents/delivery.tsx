import type { ComponentChildren } from 'preact';
import type { DocumentChange } from '../../wire/http/documents.js';
import { api } from '../data/api.js';
import { usePoliciesOf, useSettings } from '../rules/use-rules.js';
import { count } from '../text/words.js';
import { changeOf, type Draft } from './drafts.js';
import { useForceOptions } from './force-options.js';
import { useKeepTemporary } from './keep-temporary.js';
import { proposalHref, releaseHref } from './names.js';
import { useAuthor } from './permissions.js';
import { defaultPlan, type Plan, planProblems, rolloutOf, timesOf } from './plan.js';
import { PlanFields } from './plan-fields.js';
import { keepProposed } from './proposed-drafts.js';

/** The documents that a change affects. */
export interface Documents {
  readonly namespace: string;
  readonly keys: readonly string[];
}

/** How a change is delivered: published immediately, as a canary release, or as a proposal. */
export interface Delivery {
  readonly fields: ComponentChildren;
  /** The reason why the change cannot be submitted, if any. */
  readonly problem: string | undefined;
  /** The UI labels for a canary release or proposal. Undefined if the change is published immediately. */
  readonly labels: { button: string; busy: string; whether: string; outlook: string } | undefined;
  /** Submits the changes as one, and returns the URL of the proposal or release, if it creates one. */
  send(changes: DocumentChange[], comment: string, requestId: string): Promise<string | undefined>;
  /** Like `send`. If it creates a proposal, the drafts come back when that is rejected. */
  sendDrafts(drafts: readonly Draft[], comment: string, requestId: string): Promise<string | undefined>;
}

/**
 * Returns the form for choosing the delivery, and the request fields that it yields.
 * @param chosen The delivery plan. Undefined until the user changes it.
 */
export function useDeliveryTerms(documents: Documents, chosen: Plan | undefined, onChange: (plan: Plan) => void) {
  const policies = usePoliciesOf(documents.namespace, documents.keys);
  const needsRelease = policies.some(({ requireRelease }) => requireRelease);
  const hasRules = needsRelease || policies.some(({ requireSignal, protectInUse }) => requireSignal || protectInUse);
  const given = chosen ?? (needsRelease ? { ...defaultPlan, inSteps: true, showsOptions: true } : defaultPlan);
  const plan = policies.some(({ steps }) => steps.length > 0) ? { policySteps: true, ...given } : given;
  const requiredApprovals = useSettings(documents.namespace).data?.approvals ?? 0;
  const override = ((requiredApprovals > 0 || hasRules) && plan.override.trim()) || undefined;
  const approvals = override ? 0 : requiredApprovals || Number(plan.reviewed);
  const rollout = rolloutOf(plan);
  const times = timesOf(plan);
  const isProposal = Boolean(approvals || override || times.at || times.until);
  const { boxes, attempt } = useForceOptions({ mayReplace: !isProposal });
  // The member rejects a second temporary change.
  const temporary = useKeepTemporary(documents.namespace, times.until ? [] : documents.keys);
  const fields = (
    <>
      {needsRelease && <p class="field">A release policy requires a canary release for this change.</p>}
      <PlanFields {...documents} plan={plan} approvals={requiredApprovals} hasRules={hasRules} onChange={onChange} />
      {temporary.fields}
      {boxes}
    </>
  );
  return {
    fields,
    problem: Object.values(planProblems(plan)).find(Boolean) ?? temporary.problem,
    labels: labelsOf(plan, approvals),
    rollout,
    proposal: isProposal ? { ...times, rollout, override, approvals: approvals || undefined } : undefined,
    attempt,
  };
}

export function useDelivery(documents: Documents, chosen: Plan | undefined, onChange: (plan: Plan) => void): Delivery {
  const { namespace } = documents;
  const author = useAuthor();
  const { rollout, proposal, attempt, ...form } = useDeliveryTerms(documents, chosen, onChange);
  const send = (changes: DocumentChange[], comment: string, requestId: string, drafts: readonly Draft[] = []) =>
    attempt(async ({ replace, again }) => {
      const common = { namespace, changes, comment, author, again, requestId };
      if (proposal) {
        const created = await api('POST /proposals', { ...common, ...proposal });
        keepProposed(
          created.id,
          drafts.map((draft) => ({ ...draft, comment })),
        );
        return proposalHref(created);
      }
      if (rollout)
        return releaseHref((await api('POST /releases/{namespace}', { ...common, ...rollout, replace })).release);
      await api('POST /documents/{namespace}', { ...common, replace });
      return undefined;
    });
  const sendDrafts: Delivery['sendDrafts'] = (drafts, comment, requestId) =>
    send(
      drafts.map((draft) => ({ key: draft.name.key, ...changeOf(draft) })),
      comment,
      requestId,
      drafts,
    );
  return { ...form, send, sendDrafts };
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
