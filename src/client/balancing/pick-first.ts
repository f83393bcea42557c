/** Sticks to one instance while it is available. It is chosen at random so that consumers spread across instances. */
import type { Random } from '../../base/random.js';
import type { Avoid, Picker, Slot } from './slot.js';

export class PickFirst<T> implements Picker<T> {
  private slots: readonly Slot<T>[] = [];
  private current: Slot<T> | undefined;

  constructor(private readonly random: Random) {}

  update(slots: readonly Slot<T>[]): void {
    this.slots = slots;
    if (this.current && !slots.includes(this.current)) this.current = undefined;
  }

  pick(_key: number, _attempt: number, avoid: Avoid<T> | undefined): Slot<T> | undefined {
    if (this.current && !avoid?.(this.current)) return this.current;
    const choice = avoid ? this.slots.filter((slot) => !avoid(slot)) : this.slots;
    const chosen = choice[Math.floor(this.random() * choice.length)];
    // A retry that avoids the current instance does not change which instance later requests use.
    if (!this.current) this.current = chosen;
    return chosen;
  }
}
