import { useState } from 'preact/hooks';
import { ApiError } from '../data/api.js';
import { Checkbox } from '../ui/checkbox.js';

const forceOptions = [
  { reason: 'RELEASE_RUNNING', field: 'replace', text: 'Abort the running release and replace it with this change' },
  { reason: 'TAKEN_BACK', field: 'again', text: 'Publish even though canary analysis rolled this content back' },
] as const;

type ForceFlags = { readonly replace?: boolean; readonly again?: boolean };

/** Offers a checkbox to force a write after the member rejects it with RELEASE_RUNNING or TAKEN_BACK. */
export function useForceOptions({ mayReplace = true } = {}) {
  const [chosen, setChosen] = useState<ForceFlags>({});
  const offered = forceOptions.filter(({ field }) => field in chosen && (mayReplace || field !== 'replace'));
  return {
    boxes: offered.map(({ field, text }) => (
      <Checkbox key={field} checked={chosen[field] ?? false} onChange={(on) => setChosen({ ...chosen, [field]: on })}>
        {text}
      </Checkbox>
    )),
    async attempt<Result>(send: (flags: ForceFlags) => Promise<Result>): Promise<Result> {
      try {
        const result = await send(chosen);
        setChosen({});
        return result;
      } catch (thrown) {
        const option = forceOptions.find(({ reason }) => reason === ApiError.of(thrown).reason);
        if (option) setChosen({ ...chosen, [option.field]: false });
        throw thrown;
      }
    },
  };
}
