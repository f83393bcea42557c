import { useEffect, useRef, useState } from 'preact/hooks';
import { useStore } from '../data/store.js';
import { type Issue, issues } from '../overview/issues.js';
import { count, list } from '../text/words.js';
import type { Area } from './areas.js';

/** Counts the issues in some areas of the navigation. */
export function AttentionBadge({ areas }: { areas: readonly Area[] }) {
  const own = useStore(issues)?.filter(({ area }) => areas.some(({ name }) => name === area)) ?? [];
  const [worst] = own;
  if (!worst) return null;
  return (
    <>
      <span class={`badge ${worst.tone}`} aria-hidden="true">
        {own.length > 99 ? '99+' : own.length}
      </span>
      <span class="hidden">, {count(own.length, 'issue needs', 'issues need')} attention</span>
    </>
  );
}

/** Announces to screen readers when something starts or stops needing attention. */
export function Announcer() {
  const current = useStore(issues);
  const previous = useRef(current);
  const [announcement, announce] = useState('');
  useEffect(() => {
    const before = previous.current;
    previous.current = current;
    if (!before || !current) return;
    const news = [describe(current, before, ''), describe(before, current, 'no longer ')].filter(Boolean).join('; ');
    if (news) announce(`${news}.`);
  }, [current]);
  return (
    <p class="hidden" role="status">
      {announcement}
    </p>
  );
}

function describe(some: readonly Issue[], without: readonly Issue[], adverb: string): string {
  const known = new Set(without.map(({ subject }) => subject));
  const subjects = some.map(({ subject }) => subject).filter((subject) => !known.has(subject));
  return subjects.length === 0
    ? ''
    : `${list(subjects, 3)} ${adverb}${subjects.length === 1 ? 'needs' : 'need'} attention`;
}
