import { useState } from 'preact/hooks';
import type { Check, Settings } from '../../wire/http/services.js';
import { Button } from '../ui/button.js';

interface Field<T> {
  readonly value: T;
  readonly onChange: (value: T) => void;
}

const policies = {
  weighted_round_robin: 'turns by weight',
  least_request: 'the one with fewer calls under way',
  consistent_hash: 'the same key, the same instance',
  round_robin: 'strict turns',
  pick_first: 'one while it can be reached',
};

const protocols: Readonly<Record<string, Pick<Check, 'kind' | 'tls'>>> = {
  http: { kind: 'http' },
  https: { kind: 'http', tls: true },
  grpc: { kind: 'grpc' },
  grpcs: { kind: 'grpc', tls: true },
  tcp: { kind: 'tcp' },
};

/** The member fills in its default for each 0. */
const newCheck: Check = { kind: 'http', path: '/', port: 0, intervalMs: 0, timeoutMs: 0, rise: 0, fall: 0 };

export function PolicyField({ value, onChange }: Field<string>) {
  return (
    <>
      <label>
        How callers choose an instance
        <select value={value} onChange={(event) => onChange(event.currentTarget.value)}>
          {Object.entries(policies).map(([policy, text]) => (
            <option key={policy} value={policy}>
              {policy}: {text}
            </option>
          ))}
        </select>
      </label>
      <p class="hint">For callers that do not say it themselves. They look about every 30 s.</p>
    </>
  );
}

export function ChecksField({ value, onChange }: Field<Check[]>) {
  return (
    <fieldset class="field">
      <legend class="label">Checks for instances that bring none</legend>
      {value.map((check, at) => (
        <fieldset key={at} class="fields check" aria-label={`Check ${at + 1}`}>
          <CheckFields value={check} onChange={(changed) => onChange(value.with(at, changed))} />
          <Button kind="bare" onClick={() => onChange(value.toSpliced(at, 1))}>
            Remove
          </Button>
        </fieldset>
      ))}
      <Button onClick={() => onChange([...value, newCheck])}>Add a check</Button>
      <p class="hint">
        {value.length === 0
          ? 'There is none: such an instance passes as long as it is registered.'
          : 'An instance that fails one of them is not usable.'}
      </p>
    </fieldset>
  );
}

function CheckFields({ value, onChange }: Field<Check>) {
  const { kind, tls, path, service, verifyTls, serverName, method, headers, body, followRedirects, ...pace } = value;
  const edit = (change: Partial<Check>) => onChange({ ...value, ...change });
  const choose = (protocol: string) => {
    const chosen = protocols[protocol] ?? { kind };
    const ofKind = chosen.kind === kind && { path, service, method, headers, body, followRedirects };
    onChange({ ...pace, ...chosen, ...ofKind, ...(chosen.tls && { verifyTls, serverName }) });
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
      <Amount label="Port" unset="its own" value={value.port} onChange={(port) => edit({ port })} />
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
      <Amount label="Every, s" unit={1000} value={value.intervalMs} onChange={(intervalMs) => edit({ intervalMs })} />
      <Amount label="Timeout, s" unit={1000} value={value.timeoutMs} onChange={(timeoutMs) => edit({ timeoutMs })} />
      <Amount label="Checks to fail" value={value.fall} onChange={(fall) => edit({ fall })} />
      <Amount label="Checks to pass" value={value.rise} onChange={(rise) => edit({ rise })} />
    </>
  );
}

export function GuardField({ value, onChange }: Field<Settings['guard']>) {
  const edit = (change: Partial<Settings['guard']>) => onChange({ ...value, ...change });
  return (
    <div class="field">
      <label class="state">
        <input type="checkbox" checked={!value.off} onChange={() => edit({ off: !value.off })} /> Guard against losing
        most instances at once
      </label>
      <p class="hint">When many vanish together without deregistering, they stay listed as suspect.</p>
      {!value.off && (
        <div class="fields">
          <Amount label="More than, %" value={value.percent} onChange={(percent) => edit({ percent })} />
          <Amount label="And at least" value={value.atLeast} onChange={(atLeast) => edit({ atLeast })} />
          <Amount label="Within, s" unit={1000} value={value.windowMs} onChange={(windowMs) => edit({ windowMs })} />
          <Amount label="Listed for, s" unit={1000} value={value.holdMs} onChange={(holdMs) => edit({ holdMs })} />
        </div>
      )}
    </div>
  );
}

/** A number in `unit`s; empty for 0. */
function Amount({
  label,
  unit = 1,
  unset = 'default',
  value,
  onChange,
}: Field<number> & { label: string; unit?: number; unset?: string }) {
  // What is half typed, such as "0.", stays as it is.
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
