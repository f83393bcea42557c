import type { Drain, ServiceName } from '../../wire/http/services.js';
import type { Subscribers } from '../../wire/http/subscribers.js';
import { ApiError, api } from '../data/api.js';
import { changesService, nameOf } from '../data/services.js';
import { type Live, useLive } from '../data/use-live.js';
import { count, list, number } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Dialog } from '../ui/dialog.js';
import { Fact } from '../ui/layout.js';
import { ReadFailure } from '../ui/notice.js';
import { consumersOf, useSubscribers } from './subscribers.js';

type InstanceDrain = Drain & { readonly id: string };

/**
 * Returns the drain progress of the first instance that is not safe to stop yet. Skips deregistered instances, and
 * returns `null` if all are gone.
 */
export function useDrain(name: ServiceName, ids: readonly string[]): Live<InstanceDrain | null> {
  const read = async () => {
    let drain: InstanceDrain | null = null;
    for (const id of ids) {
      try {
        const request = { ...name, id, stale: true };
        drain = { ...(await api('GET /services/{namespace}/{service}/instances/{id}/drain', request)), id };
        if (!drain.done) break;
      } catch (thrown) {
        if (ApiError.of(thrown).reason !== 'INSTANCE_NOT_FOUND') throw thrown;
      }
    }
    return drain;
  };
  const live: Live<InstanceDrain | null> = useLive(
    read,
    [nameOf(name), ids.join()],
    (event) => changesService(event, name) || (live.data?.done === false && !live.data.ended),
  );
  return live;
}

export function drainText(drain: Drain, subscribers: Subscribers | undefined): string {
  const { remainingMs, unconfirmed } = drain;
  return [
    subscribersText(drain, consumersOf(subscribers).anonymous),
    remainingMs > 0 && `Consumers may use cached lists for another ${number(Math.ceil(remainingMs / 1_000))} s.`,
    unconfirmed.length > 0 &&
      `These consumers cache or poll, and may still send requests: ${list(unconfirmed, 3)}. Set a minimum drain time to wait for them.`,
  ]
    .filter(Boolean)
    .join(' ');
}

/** Completes a heading such as "web-1 is …" for a drain that is done. */
export function drainedText({ unconfirmed }: Drain, subscribers: Subscribers | undefined, it = 'it'): string {
  if (unconfirmed.length > 0 || consumersOf(subscribers).anonymous > 0)
    return 'drained, but some consumers cannot confirm it';
  return subscribers ? `drained: you can stop ${it} now` : 'drained';
}

/** The total includes the anonymous consumers, so that it matches the number that were notified. */
function subscribersText({ done, subscribers, acknowledged, silent }: Drain, anonymous: number): string {
  const total = subscribers + anonymous;
  if (done && total === 0) return 'There are no consumers to wait for.';
  if (done && anonymous === 0)
    return total === 1
      ? 'The only consumer has acknowledged the drain.'
      : `${total === 2 ? 'Both' : `All ${number(total)}`} consumers have acknowledged the drain.`;
  return [
    `${number(acknowledged)} of ${count(total, 'consumer')} ${acknowledged === 1 ? 'has' : 'have'} acknowledged the drain.`,
    anonymous > 0 && `${count(anonymous, 'is', 'are')} anonymous, and cannot acknowledge it.`,
    !done && silent.length > 0 && `The state of consumers on ${list(silent)} is unknown.`,
  ]
    .filter(Boolean)
    .join(' ');
}

/** Shows the progress of a drain and lists the subscribers that have not acknowledged it. */
export function DrainProgress({
  name,
  ids,
  onClose,
  onUndo,
}: {
  name: ServiceName;
  ids: readonly string[];
  onClose: () => void;
  onUndo: () => void;
}) {
  const live = useDrain(name, ids);
  const subscribers = useSubscribers(name);
  const { data: drain } = live;
  const [who, is, it] = ids.length === 1 ? [ids[0], 'is', 'it'] : [list(ids, 3), 'are', 'them'];
  const ended = drain?.ended ? drain.id : undefined;
  const over = drain === null || drain?.done;
  const outcome = drain ? drainedText(drain, subscribers.data, it) : 'no longer registered';
  const title = ended ? `The drain of ${ended} has ended` : over ? `${who} ${is} ${outcome}` : `Draining ${who}`;
  const actions = (
    <>
      {(!ended || ids.length > 1) && (
        <Button writes onClick={onUndo}>
          Undo drain
        </Button>
      )}
      <Button kind="main" autofocus onClick={onClose}>
        {over || ended ? 'Close' : 'Continue in background'}
      </Button>
    </>
  );
  return (
    <Dialog title={title} actions={actions} onClose={onClose}>
      <p role="status">
        {ended ? (
          `${ended} was put back in service, and receives requests again. Do not stop it.`
        ) : (
          <>
            {drain && drainText(drain, subscribers.data)} {!over && `Do not stop ${it} yet.`}
          </>
        )}
      </p>
      {drain && !ended && drain.missing.length > 0 && (
        <dl class="facts">
          {drain.missing.map((subscriber) => (
            <Fact key={subscriber} name={subscriber}>
              not acknowledged yet
            </Fact>
          ))}
        </dl>
      )}
      <ReadFailure what="the drain progress" of={live} />
    </Dialog>
  );
}
