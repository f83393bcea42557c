import { Fragment } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { cluster } from '../data/cluster.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { number } from '../text/words.js';
import { Icon, Wordmark } from '../ui/icon.js';
import { type Area, areaGroups, areasOf } from './areas.js';
import { AttentionBadge } from './attention.js';
import { pageLocation, useArea } from './router.js';

/** The sidebar. In a narrow window it is a bottom bar, whose last button opens the grouped areas. */
export function Navigation() {
  const areas = areasOf(useSession());
  const current = useArea() ?? 'overview';
  const grouped = areas.filter(({ group }) => group);
  const popover = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => pageLocation.subscribe(() => popover.current?.togglePopover(false)), []);
  const item = (area: Area) => (
    <li key={area.name}>
      <a class="area-link" href={area.path} aria-current={area.name === current ? 'page' : undefined}>
        <Icon name={area.name} />
        {area.text}
        <AttentionBadge areas={[area]} />
      </a>
    </li>
  );
  return (
    <nav class="areas" aria-label="Areas">
      <a class="brand" href="/" aria-label="Quorate: overview">
        <Wordmark />
      </a>
      <ul>
        {areas.filter(({ group }) => !group).map(item)}
        <li class="more">
          <button
            class="area-link"
            type="button"
            popovertarget="area-groups"
            aria-current={grouped.some(({ name }) => name === current) || undefined}
          >
            <Icon name="menu" />
            More
            <AttentionBadge areas={grouped} />
          </button>
        </li>
      </ul>
      <div id="area-groups" popover="auto" ref={popover}>
        {areaGroups
          .filter((title) => grouped.some(({ group }) => group === title))
          .map((title) => (
            <Fragment key={title}>
              <p aria-hidden="true">{title}</p>
              <ul aria-label={title}>{grouped.filter(({ group }) => group === title).map(item)}</ul>
            </Fragment>
          ))}
        <About />
      </div>
    </nav>
  );
}

function About() {
  const known = useStore(cluster);
  return (
    <div class="about">
      <a href="/api/v1/openapi.json">HTTP API (OpenAPI)</a>
      <span>Quorate {known?.members.find(({ name }) => name === known.servedBy)?.report?.version}</span>
      {known && <span>Revision {number(known.revision)}</span>}
    </div>
  );
}
