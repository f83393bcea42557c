/** The items of `<ol class="timeline">`. Each is one line that opens in place. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { groupTitle, inGroups } from '../../base/change-groups.js';
import type { ChangeEntry } from '../../wire/http/change-log.js';
import { href } from '../frame/router.js';
import { number } from '../text/words.js';
import { Icon } from '../ui/icon.js';
import { Time } from '../ui/time.js';
import { authorOf } from './attribution.js';
import { Details } from './details.js';
import { changeHref, groupHref } from './links.js';
import { lookOf } from './looks.js';
import { UndoButton } from './undo.js';

interface Props {
  readonly of: ChangeEntry;
  readonly class?: string | undefined;
  readonly startsOpen?: boolean;
  /** Replaces the time. */
  readonly when?: ComponentChildren;
}

export function Entry({ note, ...line }: Props & { note?: string | undefined }) {
  return (
    <Line {...line}>
      <Details of={line.of} note={note} />
    </Line>
  );
}

interface ListProps {
  readonly of: readonly ChangeEntry[];
  readonly label: string;
  /** The maximum number of lines. */
  readonly max?: number;
  /** True if a heading names the day. */
  readonly omitsDate?: boolean;
  readonly opensGroups?: boolean;
  readonly classOf: (entry: ChangeEntry) => string | undefined;
}

/** Lists entries. The neighbors from one publication, push or run of `apply` share a line. */
export function ChangeList({ of, label, max, omitsDate, opensGroups, classOf }: ListProps) {
  const propsOf = (entry: ChangeEntry) => ({
    of: entry,
    class: classOf(entry),
    when: <Time at={entry.atMs} as={omitsDate ? 'timeOfDay' : 'clock'} />,
  });
  const itemOf = (entry: ChangeEntry) => <Entry key={entry.id} {...propsOf(entry)} />;
  return (
    <ol class="timeline" aria-label={label}>
      {inGroups(of)
        .slice(0, max)
        .map((group) => {
          if (group.length === 1) return itemOf(group[0]);
          // The line must not hide a deletion behind a publication, or call a change undone while a part is in effect.
          const inEffect = group.filter(({ undoneBy, undoable }) => undoable && !undoneBy);
          const lead =
            group.find((entry) => lookOf(entry).tone === 'bad' && !entry.undoneBy) ?? inEffect[0] ?? group[0];
          return (
            <Line key={group[0].id} {...propsOf(lead)} others={lead.groupSize - 1} startsOpen={opensGroups}>
              <ol class="timeline" aria-label={groupTitle(group.length, lead.groupSize)}>
                {group.map(itemOf)}
              </ol>
              {group.length < lead.groupSize && (
                <p class="hint rest-of-change">
                  <a href={groupHref(lead)}>Show all {number(lead.groupSize)} entries of this change</a>
                </p>
              )}
            </Line>
          );
        })}
    </ol>
  );
}

/** Emphasizes names such as prod/web, which a reader scans for. */
function withNames(summary: string) {
  return summary.split(/([^\s/]+\/[^\s,]+)/).map((part, at) => (at % 2 ? <b key={at}>{part}</b> : part));
}

function Line(props: Props & { others?: number; children: ComponentChildren }) {
  const { of, when, others, startsOpen = false } = props;
  const [isOpen, setOpen] = useState(startsOpen);
  const { icon, tone } = lookOf(of);
  return (
    <li class={props.class}>
      <div class="change-line">
        <span class={`tile ${tone}`} title={of.kind}>
          <Icon name={icon} />
        </span>
        <button
          type="button"
          class="change-summary"
          title={of.summary}
          aria-expanded={isOpen}
          onClick={() => setOpen(!isOpen)}
        >
          <span>{withNames(of.summary)}</span>
          {others && <small class="badge">+{number(others)} more</small>}
          {of.override && <small class="badge warn">override</small>}
          <Icon name="turn" />
        </button>
        <span class="change-meta">
          <a class="change-time" href={changeHref(of)}>
            {when ?? <Time at={of.atMs} as="clock" />}
          </a>
          {(!isOpen || others) && <Byline of={of} />}
        </span>
        <UndoButton of={of} />
      </div>
      {isOpen && props.children}
    </li>
  );
}

/** The short form of the attribution, which an open entry shows in full. */
function Byline({ of }: { of: ChangeEntry }) {
  const author = of.user || of.author;
  return (
    <>
      <span class="change-author">
        {author ? (
          <a href={href(['changes'], { author })} title={`All changes by ${author}`}>
            {authorOf(of)}
          </a>
        ) : (
          authorOf(of)
        )}
      </span>
      <span class="change-reason">{of.reason || of.subject}</span>
    </>
  );
}
