/** The conditions under which an instance receives traffic. Unmet conditions come first, with advice. */

import type { ComponentChildren } from 'preact';
import { healthReasonText } from '../../base/registry/health-reason.js';
import { exclusionTexts, formatShare } from '../../base/registry/traffic.js';
import type { InstanceDetails } from '../../wire/http/services.js';
import { href } from '../frame/router.js';
import { duration } from '../text/times.js';
import { count, quoted, sentence } from '../text/words.js';
import { Command } from '../ui/command.js';
import { Icon, type IconName } from '../ui/icon.js';
import { Section } from '../ui/layout.js';
import { Time } from '../ui/time.js';
import { addressOf, operatorOverride } from './states.js';

interface ServingRequirement {
  readonly title: string;
  /** The icon for an unmet condition (`no` for a failure). Undefined if the condition is met. */
  readonly broken?: IconName;
  readonly text: ComponentChildren;
  readonly evidence?: ComponentChildren;
  readonly advice?: string;
  readonly command?: readonly string[] | undefined;
  readonly sinceMs?: number;
}

type Check = InstanceDetails['checks'][number];

export function Conditions({ details }: { details: InstanceDetails }) {
  const all = [registered, up, passing, newest, hasShare].flatMap((condition) => condition(details) ?? []);
  return (
    <Section title="Conditions for receiving traffic">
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

function registered({ instance, lease }: InstanceDetails): ServingRequirement {
  const title = 'Registered';
  if (instance.health === 'SUSPECT')
    return {
      title,
      broken: 'no',
      text: 'its lease expired together with many others, so self-preservation keeps it listed for a while.',
      advice: `check the network between ${instance.address} and the members. The instance becomes usable as soon as it registers again.`,
      sinceMs: instance.healthChangedAtMs,
    };
  return {
    title,
    text: lease
      ? `It stays registered while its ${duration(lease.ttlMs)} lease is renewed.`
      : 'It is registered without its own lease.',
    sinceMs: instance.registeredAtMs,
  };
}

function up({ instance }: InstanceDetails): ServingRequirement {
  const { status, ownStatus, mark: override, statusReason, address } = instance;
  const known = { title: 'Status is up', sinceMs: instance.statusChangedAtMs || instance.registeredAtMs };
  if (status === 'UP') return { ...known, text: 'It is not draining, starting or out of service.' };
  const broken = ({ DRAINING: 'drain', STARTING: 'start', DOWN: override ? 'out' : 'no' } as const)[status];
  if (!override)
    return {
      ...known,
      broken,
      text: `the instance reports that it is ${status.toLowerCase()}${quoted(statusReason)}.`,
      advice: `if this persists, check its log on ${address}. It receives traffic once it reports that it is up.`,
    };
  const drains = override.status === 'DRAINING';
  const own = ownStatus === 'UP' ? '' : ` The instance itself reports that it is ${ownStatus.toLowerCase()}.`;
  if (!operatorOverride(instance))
    return {
      ...known,
      broken,
      text: `its service is ${override.reason}.${own}`,
      advice:
        'end the evacuation when this region should receive traffic again. Restarting the instance is not enough.',
    };
  return {
    ...known,
    broken,
    text: `${override.by} ${drains ? 'is draining it' : 'took it out of service'}${quoted(override.reason)}.${own}`,
    advice: `${drains ? 'undo the drain' : 'put it back in service'} when it should receive traffic again. Restarting it is not enough.`,
  };
}

function passing({ instance, checks }: InstanceDetails): ServingRequirement {
  const { health, healthReason, address } = instance;
  const evidence = checks.map((check) => (
    <LastProbes key={targetOf(check, instance)} check={check} target={targetOf(check, instance)} />
  ));
  const known = { title: 'Health checks pass', evidence, sinceMs: instance.healthChangedAtMs };
  if (health === 'UNCHECKED') return { ...known, broken: 'start', text: 'no check has passed yet.' };
  if (health !== 'FAILING') return { ...known, text: checks.length === 0 && 'No health checks are configured.' };
  const failed = checks.find(({ last }) => last?.passed === false) ?? checks[0];
  const recovery = failed ? `After ${count(failed.rise, 'successful check')},` : 'Once its checks pass,';
  return {
    ...known,
    broken: 'no',
    text: `${healthReasonText(healthReason) || 'the checks are failing'}.`,
    advice: `check the instance's response, and its log on ${address}. ${recovery} it becomes usable again automatically.`,
    command: failed?.kind === 'http' ? ['curl', failed.tls ? '-gik' : '-gi', targetOf(failed, instance)] : undefined,
  };
}

function newest({ instance, summary }: InstanceDetails): ServingRequirement {
  const title = 'Not replaced by a newer instance';
  const { replacedBy } = instance;
  if (replacedBy === undefined) return { title, text: `No newer instance is registered at ${addressOf(instance)}.` };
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
      'nothing if the process was restarted, because this entry disappears when its lease expires. If both are running, give each its own address.',
  };
}

/** Returns undefined if another condition already leaves the instance out. */
function hasShare({ instance: { share, excludedBy } }: InstanceDetails): ServingRequirement | undefined {
  const title = 'Has a share of the traffic';
  if (share > 0) return { title, text: `It gets ${formatShare(share)} of the requests, before any zone affinity.` };
  if (!excludedBy) return undefined;
  return {
    title,
    broken: 'out',
    text: `${exclusionTexts[excludedBy]}.`,
    advice:
      excludedBy === 'split'
        ? "change the split in the service's settings. Consumers that select it by a tag or use ZooKeeper can still call it, so drain the instance before you stop it."
        : 'register it with a port. Until then, only consumers of its named ports can call it.',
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
        {last.inARow === 1 ? 'once' : `${count(last.inARow, 'time')} in a row`}, most recently at{' '}
        <Time at={last.atMs} as="clock" />. {last.member} checks it every {duration(intervalMs)}.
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
