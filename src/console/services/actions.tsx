/** Operator actions on instances. Each action first shows its effect and asks for confirmation. */

import { useState } from 'preact/hooks';
import type { Instance, ServiceName } from '../../wire/http/services.js';
import { ApiError, api } from '../data/api.js';
import { nameOf, type Service } from '../data/services.js';
import { type Send, useWrite } from '../data/use-write.js';
import { href, navigate } from '../frame/router.js';
import { count, list, number } from '../text/words.js';
import { Notice, WriteFailure } from '../ui/notice.js';
import { WriteDialog } from '../ui/write-dialog.js';
import { WriteProgress } from '../ui/write-form.js';
import { DrainProgress } from './drain.js';
import { isUsable, usableCount } from './states.js';
import { consumersOf, useSubscribers } from './subscribers.js';
import { useForce } from './use-force.js';

type Target = ServiceName & { readonly id: string; readonly requestId: string };
type Terms = { readonly reason: string; readonly force: boolean | undefined };

/** The author to record when authentication is disabled. */
const author = 'console';
const statusRoute = 'PUT /services/{namespace}/{service}/instances/{id}/status';

const kinds = {
  drain: {
    question: (who: string) => `Drain ${who}?`,
    effect:
      'A drained instance receives no new requests, and requests in flight finish. It stays registered and drained until someone undoes the drain.',
    button: 'Drain',
    busy: 'Draining…',
    send: (target: Target, terms: Terms) =>
      api('POST /services/{namespace}/{service}/instances/{id}/drain', { ...target, ...terms, author, waitMs: 1 }),
  },
  out: {
    question: (who: string) => `Take ${who} out of service?`,
    effect:
      'An out-of-service instance receives no traffic until someone puts it back in service, even if it registers again. Requests in flight finish.',
    button: 'Take out of service',
    busy: 'Taking out…',
    send: (target: Target, terms: Terms) => api(statusRoute, { ...target, status: 'DOWN', ...terms, author }),
  },
  delete: {
    question: (who: string) => `Delete ${who}?`,
    effect:
      'Deleting removes the instance from the registry, but a running process may register again. To keep traffic away from it, take it out of service instead.',
    button: 'Delete',
    busy: 'Deleting…',
    send: (target: Target) => api('DELETE /services/{namespace}/{service}/instances/{id}', target),
  },
};

type Kind = keyof typeof kinds;

/** Provides the instance actions. Render `element` to show their dialogs and errors. */
export function useActions(name: ServiceName, service: Service | undefined, current: readonly Instance[]) {
  const [open, setOpen] = useState<{ kind: Kind | 'draining'; instances: readonly Instance[] }>();
  const back = useWrite();
  const close = () => setOpen(undefined);
  /**
   * Skips instances that were taken out of service while the dialog was open, so that a drain or its undo does not
   * overwrite their status.
   */
  const stillInService = (instances: readonly Instance[]) => {
    const out = new Set(current.filter(({ mark: override }) => override?.status === 'DOWN').map(({ id }) => id));
    return instances.filter(({ id }) => !out.has(id));
  };
  const putBack = (instances: readonly Instance[]) => {
    close();
    back.run(sendEach(name, instances, (target) => api(statusRoute, { ...target, status: 'UP', author })));
  };
  const done = () => {
    if (open?.kind === 'delete') navigate(href(['services', name.namespace, name.service]));
    setOpen(open?.kind === 'drain' ? { ...open, kind: 'draining' } : undefined);
  };
  const element = (
    <>
      <WriteProgress of={back} />
      <WriteFailure of={back} whether="the change was made" />
      {open?.kind === 'draining' && (
        <DrainProgress
          name={name}
          ids={open.instances.map(({ id }) => id)}
          onClose={close}
          onUndo={() => putBack(stillInService(open.instances))}
        />
      )}
      {open && open.kind !== 'draining' && (
        <Confirm
          kind={open.kind}
          instances={open.kind === 'drain' ? stillInService(open.instances) : open.instances}
          name={name}
          service={service}
          onClose={close}
          onDone={done}
        />
      )}
    </>
  );
  return {
    element,
    putBack,
    busy: back.busy,
    ask: (kind: Kind, instances: readonly Instance[]) => setOpen({ kind, instances }),
  };
}

interface ConfirmProps {
  readonly kind: Kind;
  readonly name: ServiceName;
  readonly service: Service | undefined;
  readonly instances: readonly Instance[];
  readonly onClose: () => void;
  readonly onDone: () => void;
}

function Confirm({ kind, name, service, instances, onClose, onDone }: ConfirmProps) {
  const { question, effect, button, busy, send } = kinds[kind];
  const [reason, setReason] = useState('');
  const { force, box, onRejected } = useForce('BELOW_MIN_USABLE', "Force: go below the service's minimum");
  // Freeze the number of usable instances when the dialog opens, so that it stays consistent with `instances`.
  const [usable] = useState(service ? usableCount(service) : 0);
  const { total } = consumersOf(useSubscribers(name).data);
  const left = usable - instances.filter(isUsable).length;
  const ids = instances.map(({ id }) => id);
  return (
    <WriteDialog
      title={question(list(ids, 3) || 'nothing')}
      button={button}
      busy={busy}
      harms={kind === 'delete'}
      whether="the change was made"
      send={sendEach(name, instances, (target) => send(target, { reason, force }).catch(onRejected))}
      onDone={onDone}
      onClose={onClose}
    >
      <p>
        {effect} {total > 0 && `${count(total, 'consumer is', 'consumers are')} notified immediately. `}
        {left > 0 && `${count(left, 'usable instance')} will remain.`}
      </p>
      {left <= 0 && <Notice tone="warn">{nameOf(name)} will have no usable instance.</Notice>}
      {kind !== 'delete' && (
        <label class="field">
          Reason
          <input
            value={reason}
            maxLength={256}
            placeholder="For example: replacing the disk"
            onInput={(event) => setReason(event.currentTarget.value)}
          />
        </label>
      )}
      {box}
    </WriteDialog>
  );
}

/** Sends one request per instance, in sequence, each with its own request ID. An error reports how many succeeded. */
function sendEach(name: ServiceName, instances: readonly Instance[], send: (target: Target) => Promise<unknown>): Send {
  const isBatch = instances.length > 1;
  return async (requestId, checkpoint) => {
    let completed = 0;
    for (const [at, { id }] of instances.entries()) {
      const progress = `Completed ${number(completed)} of ${number(instances.length)} instances`;
      if (isBatch) checkpoint(at, progress);
      try {
        await send({ ...name, id, requestId: `${requestId}-${at}` });
        completed++;
      } catch (thrown) {
        const error = ApiError.of(thrown);
        // Skip instances that have disappeared in the meantime.
        if (error.reason === 'INSTANCE_NOT_FOUND' && isBatch) continue;
        if (completed > 0) error.progress = `${progress}; failed on ${id}`;
        throw error;
      }
    }
  };
}
