import { parseDuration } from '../../base/text/duration.js';
import type { Degradation, ServiceTrend } from '../../wire/http/change-log.js';
import type { ServiceName } from '../../wire/http/services.js';
import { api } from '../data/api.js';
import { now } from '../data/live.js';
import { changesService, nameOf } from '../data/services.js';
import { type Live, useLive } from '../data/use-live.js';
import { useSlowPoll } from '../data/use-slow-poll.js';
import { href } from '../frame/router.js';
import { list } from '../text/words.js';
import { Chips, useParameter } from '../ui/filters.js';
import { Section } from '../ui/layout.js';
import { Loading } from '../ui/loading.js';
import { ReadFailure } from '../ui/notice.js';
import { Time } from '../ui/time.js';
import { Brief } from './brief.js';
import { Candidates, candidateCaveat, Drop } from './candidates.js';
import { TrendPlot } from './trend-plot.js';

const listed = 8;
const hourMs = 3_600_000;
const periods = [
  { value: '10m', text: '10 min' },
  { value: '', text: '1 hour' },
  { value: '1d', text: '1 day' },
];

/** A service's usable local instances over time with its changes, and the candidates if it got worse. */
export function Trend({ name, hasRemote }: { name: ServiceName; hasRemote: boolean }) {
  const periodMs = parseDuration(useParameter('period')) || hourMs;
  const live = useTrend(name, periodMs);
  if (live.error?.isUnsupported) return null;
  const { data } = live;
  const all = (
    <a class="more" href={href(['changes'], { service: nameOf(name) })}>
      All changes of this service
    </a>
  );
  return (
    <>
      {data?.degradation && <CandidateSection of={data.degradation} />}
      <Section title={`Usable ${hasRemote ? 'local ' : ''}instances over time`} beside={all}>
        <div class="filters">
          <Chips name="period" label="Period" choices={periods} />
        </div>
        <ReadFailure what="the service's history" of={live} />
        {!data && !live.error && <Loading what="the service's history" />}
        {data && <TrendPlot of={data} periodMs={periodMs} />}
        {data && data.silent.length > 0 && (
          <p class="hint">No response from {list(data.silent)}: some of the service's documents may be missing.</p>
        )}
        {data && data.changes.length > 0 && (
          <ol class="log marked" aria-label="Changes in the plot">
            {data.changes.slice(0, listed).map((change, at) => (
              <li key={change.id}>
                <span>
                  <span class="marker">{at + 1}</span> <Time at={change.atMs} as="clock" />
                </span>
                <Brief of={change} />
              </li>
            ))}
          </ol>
        )}
      </Section>
    </>
  );
}

/** The candidates alone, for the page of a failing instance. */
export function ServiceCandidates({ name }: { name: ServiceName }) {
  const degradation = useTrend(name, 0).data?.degradation;
  return degradation ? <CandidateSection of={degradation} /> : null;
}

function CandidateSection({ of }: { of: Degradation }) {
  return (
    <Section title="Candidate changes" class="advice">
      <p class="quiet">
        The service <Drop of={of} /> {of.candidates.length > 0 && candidateCaveat}
      </p>
      <Candidates of={of} />
    </Section>
  );
}

function useTrend(name: ServiceName, periodMs: number): Live<ServiceTrend> {
  const isDue = useSlowPoll();
  return useLive(
    () => {
      const sinceMs = Math.max(0, now.value - periodMs);
      return api('GET /services/{namespace}/{service}/trend', { ...name, sinceMs, stale: true });
    },
    [nameOf(name), periodMs],
    (event) =>
      isDue(event) || changesService(event, name) || (event.name === 'changes' && event.data.documents.length > 0),
    { backsOff: true },
  );
}
