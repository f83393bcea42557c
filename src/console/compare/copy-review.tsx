import { useEffect, useRef, useState } from 'preact/hooks';
import { PromotionRules } from '../../base/promotion/rules.js';
import type { ComparedDocument } from '../../wire/http/compare.js';
import type { Input } from '../../wire/http/routes.js';
import { api } from '../data/api.js';
import { useDebounced } from '../data/use-debounced.js';
import { useLive } from '../data/use-live.js';
import { useWrite } from '../data/use-write.js';
import { Comment } from '../documents/comment.js';
import { useDeliveryTerms } from '../documents/delivery.js';
import { MergeWarnings } from '../documents/dry-run.js';
import { proposalHref, releaseHref } from '../documents/names.js';
import { useAuthor } from '../documents/permissions.js';
import type { Plan } from '../documents/plan.js';
import { navigate } from '../frame/router.js';
import { count, list, sentence } from '../text/words.js';
import { Notice, WriteFailure } from '../ui/notice.js';
import { LeaveButton, WriteButton, WriteFields } from '../ui/write-form.js';
import { useAddedReferences } from './added-references.js';
import { ComparedEntry } from './compared-entry.js';
import { changesEither, type Direction } from './use-comparison.js';

const route = 'POST /copy/{source}/{target}';
/** Rejections that a checkbox can overrule. It appears after the first attempt. */
const forceable: readonly (string | undefined)[] = ['RELEASE_RUNNING', 'TAKEN_BACK'];

interface Props {
  readonly direction: Direction;
  readonly documents: readonly ComparedDocument[];
  /** @param published The number of changes that were published, or 0 if the user went back. */
  readonly onClose: (published: number) => void;
}

/** Shows the selected changes and submits them as one publication, canary release or proposal. */
export function CopyReview({ direction, documents, onClose }: Props) {
  const { source, target } = direction;
  const [comment, setComment] = useState('');
  const [plan, setPlan] = useState<Plan>();
  const author = useAuthor();
  const write = useWrite();
  const keys = documents.map(({ key }) => key);
  const delivery = useDeliveryTerms({ namespace: target, keys }, plan, setPlan);
  const { rollout, ...terms } = delivery.proposal ?? { rollout: delivery.rollout };
  const request = {
    ...direction,
    rollout,
    proposal: delivery.proposal && terms,
    documents: documents.map(copiedDocument),
  };
  const { merged, rejection } = useDryRun(direction, delivery.problem ? undefined : request);
  const dependents = merged.map(({ name }) => name).filter((name) => !keys.some((key) => name === `${target}/${key}`));
  const rules = new PromotionRules(direction, documents);
  const references = useAddedReferences(direction, documents);
  const changes = count(documents.length, 'change');
  const words = delivery.labels ?? {
    button: `Publish ${changes}`,
    busy: 'Publishing…',
    whether: 'the documents were copied',
    outlook: 'All consumers receive the changes together.',
  };
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => heading.current?.focus(), []);

  const submit = (event: Event) => {
    event.preventDefault();
    write.run(async (requestId) => {
      const { proposal, release } = await delivery.attempt((flags) =>
        api(route, { ...request, ...flags, comment, author, requestId }),
      );
      if (proposal) navigate(proposalHref(proposal));
      else if (release) navigate(releaseHref(release));
      else onClose(documents.length);
    });
  };
  return (
    <>
      <div class="title">
        <h2 ref={heading} tabIndex={-1} class="breaks">
          Copy {changes} from {source} to {target}
        </h2>
        <span class="quiet">{words.outlook}</span>
      </div>
      {documents.map((each, at) => (
        <ComparedEntry key={each.key} direction={direction} rules={rules} of={each} position={at} />
      ))}
      {dependents.length > 0 && (
        <p class="hint breaks">These dependent documents are also published: {list(dependents)}.</p>
      )}
      <MergeWarnings merged={merged} />
      <form class="review" onSubmit={submit}>
        <WriteFields of={write}>
          <Comment value={comment} onChange={setComment} placeholder={`copied from ${source}`} />
          {delivery.fields}
          {references.fields}
        </WriteFields>
        {rejection && !write.error && !write.busy && (
          <Notice tone="bad" title="These documents cannot be copied" reason={rejection.reason}>
            {sentence(rejection.message)}
          </Notice>
        )}
        <WriteFailure whether={words.whether} of={write} />
        <div class="actions field">
          <WriteButton
            of={write}
            submit
            busy={words.busy}
            disabled={rejection?.message ?? delivery.problem ?? references.problem}
          >
            {words.button}
          </WriteButton>
          <LeaveButton of={write} onClick={() => onClose(0)}>
            Back to comparison
          </LeaveButton>
        </div>
      </form>
    </>
  );
}

function copiedDocument({ key, source, target }: ComparedDocument) {
  return { key, sourceVersion: source?.version ?? 0, targetVersion: target?.version ?? 0, delete: !source };
}

/** Checks the copy whenever its terms or either namespace change. Transient errors are left to the real attempt. */
function useDryRun(direction: Direction, request: Input<typeof route> | undefined) {
  const text = JSON.stringify(request ?? null);
  const isSettled = useDebounced(text, 300) === text;
  const { data, error } = useLive(
    async () => (request && isSettled ? api(route, { ...request, dryRun: true }) : undefined),
    [text, isSettled],
    (event) => changesEither(event, direction),
    { backsOff: true },
  );
  const isFinal = error && !error.isTransient && !forceable.includes(error.reason);
  return { merged: data?.merged ?? [], rejection: isFinal ? error : undefined };
}
