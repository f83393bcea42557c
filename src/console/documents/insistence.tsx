import { useState } from 'preact/hooks';
import { ApiError } from '../data/api.js';
import { Checkbox } from '../ui/checkbox.js';

const ways = [
  { reason: 'RELEASE_RUNNING', field: 'replace', text: 'Abort the running release and replace it with this change' },
  { reason: 'TAKEN_BACK', field: 'again', text: 'Publish even though canary analysis rolled this content back' },
] as const;

type Insistence = { readonly replace?: boolean; readonly again?: boolean };

/** Offers a checkbox to force a write after the member rejects it with RELEASE_RUNNING or TAKEN_BACK. */
export function useInsistence({ mayReplace = true } = {}) {
  const [chosen, setChosen] = useState<Insistence>({});
  const offered = ways.filter(({ field }) => field in chosen && (mayReplace || field !== 'replace'));
  return {
    boxes: offered.map(({ field, text }) => (
      <Checkbox key={field} checked={chosen[field] ?? false} onChange={(on) => setChosen({ ...chosen, [field]: on })}>
        {text}
      </Checkbox>
    )),
    async attempt<Answer>(send: (insistence: Insistence) => Promise<Answer>): Promise<Answer> {
      try {
        const answer = await send(chosen);
        setChosen({});
        return answer;
      } catch (thrown) {
        const way = ways.find(({ reason }) => reason === ApiError.of(thrown).reason);
        if (way) setChosen({ ...chosen, [way.field]: false });
        throw thrown;
      }
    },
  };
}
