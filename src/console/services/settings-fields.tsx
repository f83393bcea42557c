import { useState } from 'preact/hooks';
import type { Check, Instance, Settings } from '../../wire/http/services.js';
import { count, number } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Notice } from '../ui/notice.js';

export interface Field<T> {
  readonly value: T;
  readonly onChange: (value: T) => void;
}

/** A threshold that the service may be too small for. That is not an error, because the service may grow. */
interface Threshold<T> extends Field<T> {
  readonly instances: readonly Instance[] | undefined;
}

const policies = {
  weighted_round_robin: 'in turn, by weight',
  least_request: 'fewest requests in flight',
  consistent_hash: 'same key, same instance',
  round_robin: 'in turn, ignoring weights',
  pick_first: 'one instance while it is reachable',
};

const protocols: Readonly<Record<string, Pick<Check, 'kind' | 'tls'>>> = {
  http: { kind: 'http' },
  https: { kind: 'http', tls: true },
  grpc: { kind: 'grpc' },
  grpcs: { kind: 'grpc', tls: true },
  tcp: { kind: 'tcp' },
};

/** The initial values of a new health check. The server replaces each 0 with the field's default. */
const newCheck: Check = { kind: 'http', path: '/', port: 0, intervalMs: 0, timeoutMs: 0, rise: 0, fall: 0 };

export function PolicyField({ value, onChange }: Field<string>) {
  return (
    <>
      <label>
        Load balancing policy
        <select value={value} onChange={(event) => onChange(event.currentTarget.value)}>
          {Object.entries(policies).map(([policy, text]) => (
            <option key={policy} value={policy}>
              {policy}: {text}
            </option>
          ))}
        </select>
      </label>
      <p class="hint">Applies to consumers that do not set their own policy.</p>
    </>
  );
}

export function ChecksField({ value, onChange }: Field<Check[]>) {
  return (
    <fieldset class="field">
      <legend class="label">Default health checks (for instances that define none)</legend>
      {value.map((check, at) => (
        <fieldset key={at} class="fields check" aria-label={`Check ${at + 1}`}>
          <CheckFields value={check} onChange={(changed) => onChange(value.with(at, changed))} />
          <Button kind="bare" onClick={() => onChange(value.toSpliced(at, 1))}>
            Remove
          </Button>
        </fieldset>
      ))}
      <Button onClick={() => onChange([...value, newCheck])}>Add check</Button>
      <p class="hint">
        {value.length === 0
          ? 'No default checks: an instance without its own checks is healthy while it is registered.'
          : 'An instance that fails any check is not usable.'}
      </p>
    </fieldset>
  );
}

function CheckFields({ value, onChange }: Field<Check>) {
  const { kind, tls, path, service, verifyTls, serverName, method, headers, body, followRedirects, ...timing } = value;
  const edit = (change: Partial<Check>) => onChange({ ...value, ...change });
  const choose = (protocol: string) => {
    const chosen = protocols[protocol] ?? { kind };
    const ofKind = chosen.kind === kind && { path, service, method, headers, body, followRedirects };
    onChange({ ...timing, ...chosen, ...ofKind, ...(chosen.tls && { verifyTls, serverName }) });
  };
  return (
    <>
      <label>
        Protocol
        <select value={tls ? `${kind}s` : kind} onChange={(event) => choose(event.currentTarget.value)}>
          {Object.keys(protocols).map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
      <Amount label="Port" unset="instance port" value={value.port} onChange={(port) => edit({ port })} />
      {kind !== 'tcp' && (
        <label class="long">
          {kind === 'http' ? 'Path' : 'Service'}
          <input
            class="mono"
            value={path ?? service ?? ''}
            onInput={(event) => edit({ [kind === 'http' ? 'path' : 'service']: event.currentTarget.value })}
          />
        </label>
      )}
      <Amount
        label="Interval (s)"
        unit={1000}
        value={value.intervalMs}
        onChange={(intervalMs) => edit({ intervalMs })}
      />
      <Amount label="Timeout (s)" unit={1000} value={value.timeoutMs} onChange={(timeoutMs) => edit({ timeoutMs })} />
      <Amount label="Unhealthy threshold" value={value.fall} onChange={(fall) => edit({ fall })} />
      <Amount label="Healthy threshold" value={value.rise} onChange={(rise) => edit({ rise })} />
    </>
  );
}

export function DrainTimeField({ value, onChange }: Field<number>) {
  return (
    <div class="field">
      <div class="fields">
        <Amount label="Minimum drain time (s)" unit={1000} unset="none" value={value} onChange={onChange} />
      </div>
      <p class="hint">Set it above the time for which consumers cache instances. Spring Cloud caches them for 35 s.</p>
    </div>
  );
}

export function MinUsableField({ value, instances, onChange }: Threshold<number>) {
  // As in the cluster's own check, suspect and replaced instances do not count.
  const usable = instances?.filter(({ state }) => state === 'usable').length;
  return (
    <div class="field">
      <div class="fields">
        <Amount label="Minimum usable instances" unset="none" value={value} onChange={onChange} />
      </div>
      <p class="hint">Operators cannot drain an instance or take it out of service if fewer would remain.</p>
      {usable !== undefined && value > 0 && usable <= value && (
        <Notice tone="warn">
          This service has {count(usable, 'usable instance')}, so drains and maintenance must be forced until it has{' '}
          {number(value + 1)}.
        </Notice>
      )}
    </div>
  );
}

export function SelfPreservationField({ value, instances, onChange }: Threshold<Settings['guard']>) {
  const edit = (change: Partial<Settings['guard']>) => onChange({ ...value, ...change });
  return (
    <div class="field">
      <label class="state">
        <input type="checkbox" checked={!value.off} onChange={() => edit({ off: !value.off })} /> Enable
        self-preservation
      </label>
      <p class="hint">If many instances expire at once without deregistering, they stay listed as suspect.</p>
      {!value.off && (
        <div class="fields">
          <Amount label="Threshold (%)" value={value.percent} onChange={(percent) => edit({ percent })} />
          <Amount label="Minimum instances" value={value.atLeast} onChange={(atLeast) => edit({ atLeast })} />
          <Amount label="Window (s)" unit={1000} value={value.windowMs} onChange={(windowMs) => edit({ windowMs })} />
          <Amount
            label="Keep listed for (s)"
            unit={1000}
            value={value.holdMs}
            onChange={(holdMs) => edit({ holdMs })}
          />
        </div>
      )}
      {!value.off && instances && instances.length < value.atLeast && (
        <p class="hint">
          This service has {count(instances.length, 'instance')}, so self-preservation cannot trigger until it has{' '}
          {number(value.atLeast)}.
        </p>
      )}
    </div>
  );
}

/** A number field that displays its value divided by `unit`. 0 is shown as empty. */
function Amount({
  label,
  unit = 1,
  unset = 'default',
  value,
  onChange,
}: Field<number> & { label: string; unit?: number; unset?: string }) {
  // Preserve partial input such as "0." while the user is typing.
  const [typed, setTyped] = useState<string>();
  const type = (text: string) => {
    setTyped(text);
    onChange(Math.round(Number(text) * unit));
  };
  return (
    <label>
      {label}
      <input
        type="number"
        min={0}
        step={unit === 1 ? 1 : 'any'}
        placeholder={unset}
        value={typed ?? (value / unit || '')}
        onInput={(event) => type(event.currentTarget.value)}
        onBlur={() => setTyped(undefined)}
      />
    </label>
  );
}
