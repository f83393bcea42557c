import { invalidField, shown } from '../../core/model/validate.js';

/** @throws QuorateError INVALID_FIELD if the value is not one of the choices */
export function oneOf<Choice extends string>(choices: readonly Choice[], value: string, field: string): Choice {
  const found = choices.find((each) => each === value);
  if (found === undefined) throw invalidField(field, `must be one of ${choices.join(', ')}, not ${shown(value)}`);
  return found;
}
