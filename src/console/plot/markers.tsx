import type { ComponentChildren } from 'preact';
import { useId, useRef, useState } from 'preact/hooks';
import { now } from '../data/live.js';
import { clock } from '../text/times.js';
import { Time } from '../ui/time.js';
import { groupByTime, type Period, positionOf } from './model.js';

export interface Marker {
  readonly key: string | number;
  readonly atMs: number;
  /** An icon, or the number that ends the title. */
  readonly symbol: ComponentChildren;
  readonly title: string;
  readonly detail?: string | undefined;
  readonly href?: string;
}

type Group = readonly [Marker, ...Marker[]];

/** The width of a group's button with its margin, in pixels. */
const buttonWidth = 60;

interface Props {
  readonly of: readonly Marker[];
  readonly time: Period;
  /** The length of the time axis in pixels. */
  readonly width: number;
}

/** Draws a line and a button for each marker. Close markers share them, and their button lists them all. */
export function Markers({ of: markers, time, width }: Props) {
  // The groups are kept while one is open, so that a live update cannot remove or reorder its list.
  const [open, setOpen] = useState<{ group: Group; groups: readonly Group[] }>();
  const groups = open?.groups ?? groupByTime(markers, (buttonWidth / width) * (time.endMs - time.startMs));
  return (
    <>
      {groups.map(([{ key, atMs }]) => (
        <div key={key} class="plot-rule" style={{ '--x': positionOf(atMs, time) }} />
      ))}
      {groups.map((group) => (
        <MarkerButton
          key={group[0].key}
          of={group}
          position={positionOf(group[0].atMs, time)}
          isOpen={open?.group === group}
          onToggle={(isOpen) => setOpen(isOpen ? { group, groups } : undefined)}
        />
      ))}
    </>
  );
}

interface ButtonProps {
  readonly of: Group;
  readonly position: number;
  readonly isOpen: boolean;
  readonly onToggle: (isOpen: boolean) => void;
}

function MarkerButton({ of: group, position, isOpen, onToggle }: ButtonProps) {
  const id = useId();
  const button = useRef<HTMLButtonElement>(null);
  const [first] = group;
  const others = group.length > 1 ? ` +${group.length - 1}` : '';
  const label = `${clock(first.atMs, now.value)}: ${first.title}${others && `${others} more`}`;
  const anchor = isOpen ? button.current?.getBoundingClientRect() : undefined;
  return (
    <>
      <button
        ref={button}
        type="button"
        class="plot-marker"
        style={{ '--x': position }}
        title={label}
        aria-label={label}
        popovertarget={id}
      >
        {first.symbol}
        {others && <small>{others}</small>}
      </button>
      <ol
        id={id}
        class="plot-popover"
        popover="auto"
        aria-label={isOpen ? label : undefined}
        style={anchor && { '--left': `${anchor.left + scrollX}px`, top: `${anchor.bottom + scrollY}px` }}
        onBeforeToggle={({ newState }) => onToggle(newState === 'open')}
      >
        {isOpen &&
          group.toReversed().map(({ key, atMs, title, detail, href }) => (
            <li key={key}>
              <Time at={atMs} as="clock" />
              <div>
                {href ? <a href={href}>{title}</a> : title}
                {detail && <p class="quiet">{detail}</p>}
              </div>
            </li>
          ))}
      </ol>
    </>
  );
}
