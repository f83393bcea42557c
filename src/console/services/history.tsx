import type { Degradation } from '../../wire/http/change-log.js';
import type { ServiceSummary } from '../../wire/http/services.js';
import { Causes, SilentMembers } from '../changes/causes.js';
import { ChangeList } from '../changes/entry.js';
import { TrendPlot } from '../changes/trend-plot.js';
import { Undoable } from '../changes/undo.js';
import { writes } from '../data/live.js';
import { nameOf } from '../data/services.js';
import { useStore } from '../data/store.js';
import type { Live } from '../data/use-live.js';
import { href } from '../frame/router.js';
import { Chips } from '../ui/filters.js';
import { Section } from '../ui/layout.js';
import { Loading } from '../ui/loading.js';
import { ReadFailure } from '../ui/notice.js';
import { Steady } from '../ui/steady.js';
import type { Trend } from './use-trend.js';

/** About the height of the plot, so that a new change does not move the instances below. */
const maxLines = 6;
const maxLinesAfterCauses = 1;
const periods = [
  { value: '10m', text: '10 min' },
  { value: '', text: '1 hour' },
  { value: '1d', text: '1 day' },
];

interface Props {
  readonly service: ServiceSummary;
  readonly trend: Live<Trend>;
  readonly degradation: Degradation | undefined;
}

/** A service's usable instances over time, and its changes. Each change is listed once, the possible causes first. */
export function ServiceHistory({ service, trend, degradation }: Props) {
  const { data, error } = trend;
  const all = (
    <a class="more" href={href(['changes'], { service: nameOf(service) })}>
      All changes of this service
    </a>
  );
  return (
    <div class="service-history">
      <Section title="Health" beside={<Chips name="period" label="Period" choices={periods} />}>
        <ReadFailure what="the service's history" of={trend} />
        {!data && !error && <Loading what="the service's history" />}
        {data && <TrendPlot of={data} periodMs={data.periodMs} incidentAtMs={degradation?.sinceMs} />}
        {Boolean(service.remote) && <p class="hint">The plot and the timeline count only local instances.</p>}
        {Boolean(service.states.suspect) && (
          <p class="hint">The plot and the timeline count suspect instances as failing.</p>
        )}
        {Boolean(service.states.replaced) && (
          <p class="hint">The plot and the timeline count replaced instances as usable until they fail or expire.</p>
        )}
      </Section>
      <Section title="Changes" beside={all}>
        <Undoable>{data && <Changes of={data} degradation={degradation} />}</Undoable>
      </Section>
    </div>
  );
}

function Changes({ of, degradation }: { of: Trend } & Pick<Props, 'degradation'>) {
  const causes = degradation?.candidates.map(({ change }) => change.id) ?? [];
  const others = of.changes.filter(({ id }) => !causes.includes(id));
  const ownWrites = useStore(writes);
  return (
    <div class="card flush">
      <SilentMembers names={of.silent} />
      {degradation && <Causes of={degradation} opensDiff={false} />}
      {degradation && others.length > 0 && (
        <p class="timeline-heading">
          <strong>Other changes</strong>
        </p>
      )}
      {!degradation && others.length === 0 && <p class="timeline-note">No changes are recorded in this period.</p>}
      <Steady rows={others} keyOf={({ id }) => String(id)} asked={`${of.periodMs} ${causes} ${ownWrites}`}>
        {(shown, classOf) => (
          <ChangeList
            of={shown}
            label="Changes"
            max={causes.length > 0 ? maxLinesAfterCauses : maxLines}
            classOf={classOf}
          />
        )}
      </Steady>
    </div>
  );
}
