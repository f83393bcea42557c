import { useEffect, useRef, useState } from 'preact/hooks';
import { useStore } from '../data/store.js';
import { type Need, needs } from '../overview/needs.js';
import { count, list } from '../text/words.js';
import { Icon } from '../ui/icon.js';

/** A navigation badge for an area that needs attention. */
export function Mark({ area }: { area: string }) {
  const own = useStore(needs)?.filter((need) => need.area === area) ?? [];
  const [worst] = own;
  if (!worst) return null;
  return (
    <>
      <Icon name={worst.tone} class={`dot-${worst.tone}`} />
      <span class="hidden">, {count(own.length, 'issue needs', 'issues need')} attention</span>
    </>
  );
}

/** Announces to screen readers when something starts or stops needing attention. */
export function Announcer() {
  const current = useStore(needs);
  const previous = useRef(current);
  const [said, say] = useState('');
  useEffect(() => {
    const before = previous.current;
    previous.current = current;
    if (!before || !current) return;
    const news = [tell(current, before, ''), tell(before, current, 'no longer ')].filter(Boolean).join('; ');
    if (news) say(`${news}.`);
  }, [current]);
  return (
    <p class="hidden" role="status">
      {said}
    </p>
  );
}

function tell(some: readonly Need[], without: readonly Need[], adverb: string): string {
  const known = new Set(without.map(({ subject }) => subject));
  const subjects = some.map(({ subject }) => subject).filter((subject) => !known.has(subject));
  return subjects.length === 0
    ? ''
    : `${list(subjects, 3)} ${adverb}${subjects.length === 1 ? 'needs' : 'need'} attention`;
}
