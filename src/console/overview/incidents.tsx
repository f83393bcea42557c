import { useState } from 'preact/hooks';
import { healthReasonText } from '../../base/registry/health-reason.js';
import type { ChangeEntry } from '../../wire/http/change-log.js';
import type { ServiceName } from '../../wire/http/services.js';
import { Causes, listedChanges, SilentMembers } from '../changes/causes.js';
import { TrendPlot } from '../changes/trend-plot.js';
import { now } from '../data/live.js';
import { nameOf } from '../data/services.js';
import { href } from '../frame/router.js';
import { type Incident, lossText } from '../services/incident.js';
import { callersText, troubleText, worstState } from '../services/states.js';
import { useTrend } from '../services/use-trend.js';
import { count, sentence } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Icon } from '../ui/icon.js';
import { Loading } from '../ui/loading.js';
import { Name } from '../ui/name.js';
import { ReadFailure } from '../ui/notice.js';
import { Steady } from '../ui/steady.js';
import { Time } from '../ui/time.js';
import type { IncidentGroup } from './incident-groups.js';

/** Only an open card sends requests, so the page's cost does not grow with the number of failing services. */
const openCards = 3;
const cardsAtOnce = 8;
const periodStepMs = 15 * 60_000;

const keyOf = ([first]: IncidentGroup) => nameOf(first);
const serviceHref = ({ namespace, service }: ServiceName) => href(['services', namespace, service]);

/** Returns a test for the entries that the cards already report. */
export function reportedBy(groups: readonly IncidentGroup[]): (entry: ChangeEntry) => boolean {
  const names = new Set(groups.flat().map(nameOf));
  const causes = groups.slice(0, openCards).flatMap(([first]) => listedChanges(first.degradation));
  return (entry) => (entry.kind === 'outage' ? names.has(nameOf(entry)) : causes.some(({ id }) => id === entry.id));
}

/** @param props.isRanked False until the degradations, which decide the order of the cards, have loaded. */
export function Incidents({ groups, isRanked }: { groups: readonly IncidentGroup[]; isRanked: boolean }) {
  const [maxCards, setMaxCards] = useState(cardsAtOnce);
  const current = new Set(groups.flat().map(nameOf));
  const first = groups.slice(0, openCards).map(keyOf);
  const unlisted = groups.slice(maxCards).flat().length;
  return (
    <section class="incidents" aria-label="Incidents">
      <Steady rows={groups.slice(0, maxCards)} keyOf={keyOf} asked={`${maxCards} ${isRanked}`}>
        {(shown) =>
          shown.map((group) => (
            <Card
              key={keyOf(group)}
              of={group}
              startsOpen={first.includes(keyOf(group))}
              isOver={!current.has(keyOf(group))}
            />
          ))
        }
      </Steady>
      {unlisted > 0 && (
        <div class="actions">
          <Button onClick={() => setMaxCards(2 * maxCards)}>Show more</Button>
          <a href="/services?state=attention">
            {count(unlisted, 'more service needs', 'more services need')} attention
          </a>
        </div>
      )}
    </section>
  );
}

/** @param props.isOver The card stays only because the pointer or the focus is on the list. */
function Card({
  of: [incident, ...others],
  startsOpen,
  isOver,
}: {
  of: IncidentGroup;
  startsOpen: boolean;
  isOver: boolean;
}) {
  const [chosen, setOpen] = useState<boolean>();
  const isOpen = chosen ?? startsOpen;
  const { namespace, service, sinceMs } = incident;
  const tone = isOver ? 'ok' : incident.tone;
  return (
    <article class="card flush incident" aria-label={nameOf(incident)}>
      <header>
        <span class={`tile ${tone}`}>
          <Icon name={isOver ? 'yes' : 'bolt'} />
        </span>
        <h2>
          <a href={serviceHref(incident)}>
            <Name namespace={namespace} name={service} />
          </a>{' '}
          <span class={`is-${tone}`}>{isOver ? 'no longer needs attention' : incident.verdict}</span>
        </h2>
        {sinceMs && !isOver ? (
          <span class="incident-since">
            Since <Time at={sinceMs} as="clock" /> · <Time at={sinceMs} as="span" />
          </span>
        ) : null}
        <button
          type="button"
          class="button bare icon"
          aria-label={`Details of ${nameOf(incident)}`}
          aria-expanded={isOpen}
          onClick={() => setOpen(!isOpen)}
        >
          <Icon name="turn" />
        </button>
        <p>{isOver ? 'The incident is over.' : symptomText(incident)}</p>
        {others.length > 0 && (
          <p>
            Also affected after the same change:{' '}
            {others.map((other, at) => [
              at > 0 && ', ',
              <a key={nameOf(other)} href={serviceHref(other)}>
                {nameOf(other)}
              </a>,
            ])}
          </p>
        )}
      </header>
      {isOpen && (
        // A card that is being read stays open when worse incidents arrive, or when it ends.
        <div onPointerMove={() => setOpen(true)} onFocusIn={() => setOpen(true)}>
          <Evidence of={incident} isOver={isOver} />
        </div>
      )}
    </article>
  );
}

function symptomText(incident: Incident): string {
  const { summary } = incident;
  const loss = lossText(incident);
  if (loss && worstState(summary) === 'usable' && !summary.failover) return loss;
  return `${sentence(troubleText(summary))} ${callersText(summary)} ${loss}`;
}

function Evidence({ of, isOver }: { of: Incident; isOver: boolean }) {
  const { problem } = of.summary;
  const startMs = Math.min(of.sinceMs ?? now.value, listedChanges(of.degradation)[0]?.atMs ?? now.value);
  const trend = useTrend(of, periodStepMs * (1 + Math.round((Math.max(0, now.value - startMs) * 1.25) / periodStepMs)));
  const { data, error } = trend;
  const degradation = of.degradation ?? data?.degradation;
  const changes = listedChanges(degradation);
  return (
    <div class="incident-body">
      <div class="incident-plot">
        <ReadFailure what="the service's history" of={trend} />
        {!data && !error && <Loading what="the service's history" />}
        {data && (
          <TrendPlot
            compact
            of={{ points: data.points, changes }}
            periodMs={data.periodMs}
            incidentAtMs={isOver ? undefined : of.sinceMs}
          />
        )}
        {problem?.reason && !isOver && (
          <p class="hint">
            <a class="mono" href={href(['services', of.namespace, of.service, problem.id])}>
              {problem.id}
            </a>
            : {healthReasonText(problem.reason)}
          </p>
        )}
      </div>
      <div>
        <SilentMembers names={data?.silent ?? []} />
        {degradation && <Causes of={degradation} />}
        {!degradation && data && !isOver && (
          <p class="timeline-note">
            The start of this incident is not recorded. See{' '}
            <a href={href(['changes'], { service: nameOf(of) })}>all changes of this service</a>.
          </p>
        )}
      </div>
    </div>
  );
}
