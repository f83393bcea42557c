import { useState } from 'preact/hooks';
import { ApiError } from '../data/api.js';
import { Checkbox } from '../ui/checkbox.js';

const ways = [
  { reason: 'RELEASE_RUNNING', field: 'replace', text: 'Take the running release back for this' },
  { reason: 'TAKEN_BACK', field: 'again', text: 'Send it although the guard has taken it back' },
] as const;

type Insistence = { readonly replace?: boolean; readonly again?: boolean };

/** Two refusals can be overruled. Each gets its box once the member has given it. */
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
