/** A resolver that is down usually fails only after several seconds, which is too late for a lease. */
const slowLookupMs = 1_000;
/** A lookup that has taken this long is taken to be lost, and no longer keeps another from starting. */
const lostLookupMs = 30_000;

/** The addresses that a member's host name last resolved to. They stand in for a lookup that fails or is slow. */
export class LastAddresses<Addresses extends object> {
  private last: Addresses | undefined;
  /** Dials share a lookup, because one that hangs occupies a thread and cannot be canceled. */
  private pending: { readonly result: Promise<Addresses>; readonly startedAt: number } | undefined;

  /**
   * Rejects only if the name has never been resolved.
   * @param onLate receives the result of a slow lookup, after the last addresses were returned
   */
  resolve(lookUp: () => Promise<Addresses>, onLate?: (fresh: Addresses) => void): Promise<Addresses> {
    const { last } = this;
    const pending = this.join(lookUp);
    if (!last) return pending;
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        resolve(last);
        pending.then(onLate, () => {});
      }, slowLookupMs).unref();
      void pending
        .catch(() => last)
        .then((addresses) => {
          clearTimeout(timer);
          resolve(addresses);
        });
    });
  }

  private join(lookUp: () => Promise<Addresses>): Promise<Addresses> {
    const startedAt = performance.now();
    if (this.pending && startedAt - this.pending.startedAt < lostLookupMs) return this.pending.result;
    const result: Promise<Addresses> = lookUp()
      .then((fresh) => (this.last = fresh))
      .finally(() => {
        if (this.pending?.result === result) this.pending = undefined;
      });
    this.pending = { result, startedAt };
    return result;
  }
}
