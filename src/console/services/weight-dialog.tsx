import { useState } from 'preact/hooks';
import { limits } from '../../base/limits.js';
import type { Instance, ServiceName } from '../../wire/http/services.js';
import { api } from '../data/api.js';
import { nameOf } from '../data/services.js';
import { useLive } from '../data/use-live.js';
import { count, number } from '../text/words.js';
import { Checkbox } from '../ui/checkbox.js';
import { Notice } from '../ui/notice.js';
import { TextField } from '../ui/text-field.js';
import { WriteDialog } from '../ui/write-dialog.js';

interface Props {
  readonly name: ServiceName;
  readonly instance: Instance;
  readonly onClose: () => void;
}

const weightedPolicies = ['weighted_round_robin', 'least_request', 'consistent_hash'];

export function WeightDialog({ name, instance: { id, version, weight, weightOverride }, onClose }: Props) {
  const [typed, setTyped] = useState(String(weight));
  const [resets, setResets] = useState(false);
  const { data } = useLive(
    () =>
      Promise.all([
        api('GET /services/{namespace}/{service}/settings', { ...name, stale: true }),
        api('GET /services/{namespace}/{service}/instances', { ...name, stale: true }),
      ]),
    [nameOf(name)],
  );
  const [settings, listing] = data ?? [];
  // A split applies first, so weights only divide the share of one version, or of all unlisted ones.
  const split = settings?.routing.split ?? [];
  const groupOf = (name: string) => split.findIndex((share) => share.version === name);
  const others =
    listing?.instances.filter((each) => each.called && each.id !== id && groupOf(each.version) === groupOf(version)) ??
    [];
  const traffic = split.length > 0 ? 'traffic from the same share of the split' : 'traffic';
  const total = others.reduce((sum, each) => sum + each.weight, 0);
  const wanted = /^\d+$/.test(typed.trim()) ? Number(typed) : 0;
  const problem =
    !resets && (wanted < 1 || wanted > limits.maxWeight)
      ? `Enter a whole number from 1 to ${number(limits.maxWeight)}. To stop all traffic, drain the instance.`
      : undefined;
  const send = (requestId: string) =>
    resets
      ? api('DELETE /services/{namespace}/{service}/instances/{id}/weight', { ...name, id, requestId })
      : api('PUT /services/{namespace}/{service}/instances/{id}/weight', {
          ...name,
          id,
          weight: wanted,
          requestId,
        });
  return (
    <WriteDialog
      title={`Change the weight of ${id}`}
      button={resets ? 'Reset weight' : 'Set weight'}
      busy="Saving…"
      disabled={problem}
      whether="the weight was changed"
      send={send}
      onClose={onClose}
    >
      <p>
        Consumers send requests in proportion to the weights. The new weight stays until someone resets it, even if the
        instance registers again.
      </p>
      {settings && !weightedPolicies.includes(settings.policy) && (
        <Notice tone="warn">
          The policy of {nameOf(name)} is {settings.policy}, which ignores weights.
        </Notice>
      )}
      {!resets && (
        <TextField
          label="Weight"
          hint={
            listing &&
            (others.length > 0
              ? `${count(others.length, 'other instance receives', 'other instances receive')} ${traffic}, with a total weight of ${number(total)}.`
              : `No other instance receives ${traffic}, so the weight has no effect yet.`)
          }
          problem={problem}
          value={typed}
          onChange={setTyped}
        />
      )}
      {weightOverride && (
        <Checkbox checked={resets} onChange={setResets}>
          Reset to the instance's own weight, {number(weightOverride.ownWeight)}
        </Checkbox>
      )}
    </WriteDialog>
  );
}
