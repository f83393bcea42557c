/** Reviews the drafts of one namespace, and publishes, releases or proposes the chosen ones together. */
import { useLayoutEffect, useState } from 'preact/hooks';
import type { DocumentSummary } from '../../wire/http/documents.js';
import { useWrite } from '../data/use-write.js';
import { href, navigate, pageLocation } from '../frame/router.js';
import { compare, count } from '../text/words.js';
import { Checkbox } from '../ui/checkbox.js';
import { Empty } from '../ui/empty.js';
import { useParameter } from '../ui/filters.js';
import { Head } from '../ui/layout.js';
import { WriteFailure } from '../ui/notice.js';
import { State } from '../ui/state.js';
import { WriteButton, WriteFields } from '../ui/write-form.js';
import { Comment } from './comment.js';
import { noContent, secretContent } from './content.js';
import { useDelivery } from './delivery.js';
import { Diff, useChange } from './diff.js';
import { type Draft, dropDraft, isSecret, useDrafts } from './drafts.js';
import { documentHref } from './names.js';
import { namespaceCrumbs } from './namespace-tabs.js';
import { defaultPlan } from './plan.js';
import { blockingReason, useDraftValidation } from './validation.js';
import { conditionOf } from './versions.js';

interface Props {
  readonly namespace: string;
  /** The latest stable versions, or undefined while they load. */
  readonly documents: readonly DocumentSummary[] | undefined;
}

export function DraftsView({ namespace, documents }: Props) {
  const drafts = useDrafts()
    .filter(({ name }) => name.namespace === namespace)
    .sort((a, b) => compare(a.name.key, b.name.key));
  return (
    <>
      <Head title="Unpublished changes" crumbs={namespaceCrumbs(namespace, '')}>
        The selected documents change together, in one revision.
      </Head>
      {drafts.length > 0 ? (
        <Drafts namespace={namespace} documents={documents} drafts={drafts} />
      ) : (
        <Empty>
          You have no unpublished changes in {namespace}. Edit one or more documents without publishing them, then
          return here.
        </Empty>
      )}
    </>
  );
}

function Drafts({ namespace, documents, drafts }: Props & { drafts: readonly Draft[] }) {
  const inSteps = useParameter('as') === 'release';
  const [plan, setPlan] = useState(inSteps ? { ...defaultPlan, inSteps } : drafts.find((each) => each.plan)?.plan);
  const [comment, setComment] = useState(drafts.find((each) => each.comment)?.comment ?? '');
  const [excluded, setExcluded] = useState<readonly string[]>([]);
  const [problems, setProblems] = useState<ReadonlyMap<string, string | undefined>>(new Map());
  const chosen = drafts.filter(({ name }) => !excluded.includes(name.key));
  const keys = chosen.map(({ name }) => name.key);
  const delivery = useDelivery({ namespace, keys }, plan, setPlan);
  const write = useWrite();
  // The event stream may report this view's own write before the response arrives, or instead of it.
  const isOutdated = ({ name, base }: Draft) =>
    !write.locked &&
    documents !== undefined &&
    conditionOf(base) !== conditionOf(documents.find((each) => each.namespace === namespace && each.key === name.key));
  const blocked = keys.find((key) => problems.get(key));
  const words = delivery.labels ?? {
    button: `Publish ${count(keys.length, 'document')}`,
    busy: 'Publishing…',
    whether: 'the changes were published',
    outlook: 'All consumers receive the changes immediately.',
  };
  const submit = (event: Event) => {
    event.preventDefault();
    const from = pageLocation.value;
    write.run(async (requestId) => {
      const next = await delivery.sendDrafts(chosen, comment, requestId);
      if (pageLocation.value === from) navigate(next ?? publishedHref(namespace, keys), { replace: true });
      for (const draft of chosen) dropDraft(draft);
    });
  };
  const disabled =
    (keys.length === 0 && 'Select at least one document') ||
    (blocked && `${blocked}: ${problems.get(blocked)}`) ||
    delivery.problem;
  return (
    <>
      <WriteFields of={write}>
        {drafts.map((draft) => {
          const { key } = draft.name;
          return (
            <Entry
              key={key}
              draft={draft}
              isChosen={keys.includes(key)}
              isOutdated={isOutdated(draft)}
              onChoose={(on) => setExcluded(on ? excluded.filter((each) => each !== key) : [...excluded, key])}
              onProblem={(problem) => setProblems((known) => new Map(known).set(key, problem))}
            />
          );
        })}
      </WriteFields>
      <form class="review" onSubmit={submit}>
        <WriteFields of={write}>
          <Comment value={comment} onChange={setComment} />
          {keys.length > 0 && delivery.fields}
        </WriteFields>
        <WriteFailure whether={words.whether} of={write} />
        <div class="actions field">
          <WriteButton of={write} submit busy={words.busy} disabled={disabled}>
            {words.button}
          </WriteButton>
          {keys.length > 0 && <span class="quiet">{words.outlook}</span>}
        </div>
      </form>
    </>
  );
}

function publishedHref(namespace: string, [key, ...others]: readonly string[]): string {
  return key && others.length === 0
    ? documentHref({ namespace, key }, { view: 'history' })
    : href(['config', namespace]);
}

interface EntryProps {
  readonly draft: Draft;
  readonly isChosen: boolean;
  readonly isOutdated: boolean;
  readonly onChoose: (isChosen: boolean) => void;
  /** Reports why the draft cannot be published, or undefined if it can. */
  readonly onProblem: (problem: string | undefined) => void;
}

function Entry({ draft, isChosen, isOutdated, onChoose, onProblem }: EntryProps) {
  const { name, base, content } = draft;
  const change = useChange(base?.content ?? noContent, isSecret(draft) ? secretContent : content);
  const verdict = useDraftValidation(draft);
  const problem = isOutdated ? 'Someone changed this document while you were editing' : blockingReason(verdict);
  useLayoutEffect(() => onProblem(problem), [problem]);
  return (
    <div class="change draft">
      <div class="title">
        <h2 class="breaks">
          <Checkbox checked={isChosen} onChange={onChoose}>
            {name.key}
          </Checkbox>
        </h2>
        {problem && <State tone={isOutdated ? 'warn' : verdict?.state === 'pending' ? 'rest' : 'bad'}>{problem}</State>}
        <a class="more" href={documentHref(name, { view: isOutdated ? 'review' : undefined })}>
          {isOutdated ? 'Resolve' : 'Edit'}
          <span class="hidden"> {name.key}</span>
        </a>
      </div>
      {isChosen && <Diff label={`Changes to ${name.key}`} of={change} />}
    </div>
  );
}
