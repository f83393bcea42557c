import { useState } from 'preact/hooks';
import { addedReferences } from '../../base/promotion/rules.js';
import { Checkbox } from '../ui/checkbox.js';
import { Notice } from '../ui/notice.js';
import type { Direction } from './use-comparison.js';

/** Blocks a copy that would make the target read secrets of the source, until the user allows exactly those. */
export function useAddedReferences(direction: Direction, documents: Parameters<typeof addedReferences>[1]) {
  const [allowed, setAllowed] = useState<readonly string[]>([]);
  const { source, target } = direction;
  const added = addedReferences(direction, documents);
  const isAllowed = added.every((each) => allowed.includes(each));
  return {
    problem: isAllowed ? undefined : `${target} would read secrets of ${source}`,
    fields: added.length > 0 && (
      <>
        {added.map((each) => (
          <Notice key={each} tone="warn">
            {each}.
          </Notice>
        ))}
        <Checkbox checked={isAllowed} onChange={(checked) => setAllowed(checked ? added : [])}>
          Let {target} read these secrets of {source}
        </Checkbox>
      </>
    ),
  };
}
