/** The conditions for calls: the broken one first, with what to do. */
import type { ComponentChildren } from 'preact';
import type { InstanceDetails } from '../../wire/http/services.js';
import { href } from '../frame/router.js';
import { duration } from '../text/times.js';
import { count, quoted, sentence } from '../text/words.js';
import { Command } from '../ui/command.js';
import { Icon, type IconName } from '../ui/icon.js';
import { Section } from '../ui/layout.js';
import { Time } from '../ui/time.js';
import { addressOf } from './states.js';

interface Condition {
  readonly title: string;
  /** The shape of what breaks it: `no` for a fault. Undefined: it holds. */
  readonly broken?: IconName;
  readonly text: ComponentChildren;
  readonly evidence?: ComponentChildren;
  readonly advice?: string;
  readonly command?: readonly string[] | undefined;
  readonly sinceMs?: number;
}

type Check = InstanceDetails['checks'][number];

export function Conditions({ details }: { details: InstanceDetails }) {
  const all = [registered, up, passing, newest].map((condition) => condition(details));
  return (
    <Section title="An instance gets calls when all of this holds">
      <ol class="why">
        {all
          .toSorted((a, b) => Number(!a.broken) - Number(!b.broken))
          .map(({ title, broken, text, evidence, advice, command, sinceMs }) => (
            <li key={title} class={broken && (broken === 'no' ? 'no' : 'rest')}>
              <Icon name={broken ?? 'yes'} />
              <div>
                <h3>{title}</h3>
                <p>
                  {broken ? 'No: ' : <span class="hidden">Yes. </span>}
                  {text}
                </p>
                {evidence}
                {advice && <p class="then">What to do: {advice}</p>}
                {command && <Command words={command} />}
              </div>
              {sinceMs ? <Time at={sinceMs} as="span" /> : null}
            </li>
          ))}
      </ol>
    </Section>
  );
}

function registered({ instance, lease }: InstanceDetails): Condition {
  const title = 'It is registered';
  if (instance.health === 'SUSPECT')
    return {
      title,
      broken: 'no',
      text: 'its lease ended together with those of many others, so it stays listed for a while.',
      advice: `look at the network between ${instance.address} and the members. It is usable again as soon as it registers.`,
      sinceMs: instance.healthChangedAtMs,
    };
  return {
    title,
    text: lease
      ? `It stays while its lease of ${duration(lease.ttlMs)} is kept alive.`
      : 'It is listed without a lease of its own.',
    sinceMs: instance.registeredAtMs,
  };
}

function up({ instance }: InstanceDetails): Condition {
  const { status, ownStatus, mark, statusReason, address } = instance;
  const known = { title: 'It is up', sinceMs: instance.statusChangedAtMs || instance.registeredAtMs };
  if (status === 'UP') return { ...known, text: 'Neither draining, starting nor taken out of service.' };
  const broken = ({ DRAINING: 'drain', STARTING: 'start', DOWN: mark ? 'out' : 'no' } as const)[status];
  if (!mark)
    return {
      ...known,
      broken,
      text: `the program itself says it is ${status.toLowerCase()}${quoted(statusReason)}.`,
      advice: `if that lasts, see its log on ${address}. It gets calls once it says it is up.`,
    };
  const drains = mark.status === 'DRAINING';
  const own = ownStatus === 'UP' ? '' : ` The program itself says it is ${ownStatus.toLowerCase()}.`;
  return {
    ...known,
    broken,
    text: `${mark.by} ${drains ? 'is draining it' : 'took it out of service'}${quoted(mark.reason)}.${own}`,
    advice: `${drains ? 'undo the drain' : 'put it back in service'} when it should get calls again. A restart does not do that.`,
  };
}

function passing({ instance, checks }: InstanceDetails): Condition {
  const { health, healthReason, address } = instance;
  const evidence = checks.map((check) => (
    <LastProbes key={targetOf(check, instance)} check={check} target={targetOf(check, instance)} />
  ));
  const known = { title: 'Its checks pass', evidence, sinceMs: instance.healthChangedAtMs };
  if (health === 'UNCHECKED') return { ...known, broken: 'start', text: 'none has passed yet.' };
  if (health !== 'FAILING') return { ...known, text: checks.length === 0 && 'The members have none to make.' };
  const failed = checks.find(({ last }) => last?.passed === false) ?? checks[0];
  const recovery = failed
    ? `After ${count(failed.rise, 'check that passes', 'checks that pass')}`
    : 'When its checks pass';
  return {
    ...known,
    broken: 'no',
    text: `${healthReason || 'they fail'}.`,
    advice: `see what the program answers, and its log on ${address}. ${recovery} it is usable again by itself.`,
    command: failed?.kind === 'http' ? ['curl', failed.tls ? '-gik' : '-gi', targetOf(failed, instance)] : undefined,
  };
}

function newest({ instance, summary }: InstanceDetails): Condition {
  const title = 'Nothing newer is at its address';
  const { replacedBy } = instance;
  if (replacedBy === undefined) return { title, text: `Nothing has taken its place at ${addressOf(instance)}.` };
  return {
    title,
    broken: 'back',
    text: (
      <>
        <a href={href(['services', summary.namespace, summary.service, replacedBy])}>{replacedBy}</a> registered later
        at {addressOf(instance)}.
      </>
    ),
    advice:
      'nothing, if the program was restarted: this entry goes with its lease. If both run, give each an address of its own.',
  };
}

function targetOf({ kind, tls, port, path, service }: Check, instance: InstanceDetails['instance']): string {
  const address = addressOf({ address: instance.address, port: port || instance.port });
  return `${kind}${tls ? 's' : ''}://${address}${path ?? (service ? `/${service}` : '')}`;
}

function LastProbes({ check: { last, intervalMs }, target }: { check: Check; target: string }) {
  if (!last)
    return (
      <p>
        <code>{target}</code> is checked every {duration(intervalMs)}.
      </p>
    );
  const failures = last.recent.filter((passed) => !passed).length;
  return (
    <>
      <p>
        <code>{target}</code> has {last.passed ? 'passed' : 'failed'}{' '}
        {last.inARow === 1 ? 'once' : `${count(last.inARow, 'time')} in a row`}, last at{' '}
        <Time at={last.atMs} as="clock" />. {last.member} asks every {duration(intervalMs)}.
      </p>
      {failures > 0 && (
        <div
          class="beats"
          role="img"
          aria-label={`${failures} of the last ${count(last.recent.length, 'check')} failed`}
          title={sentence(last.why)}
        >
          {last.recent.map((passed, at) => (
            <i key={at} class={passed ? undefined : 'bad'} />
          ))}
        </div>
      )}
    </>
  );
}
