type Name = 'theme' | 'single-keys';

/** What a person chose in this browser. Where storage is forbidden a choice lasts as long as the page. */
export const preference = {
  get(name: Name): string | undefined {
    try {
      return localStorage.getItem(name) ?? undefined;
    } catch {
      return undefined;
    }
  },
  set(name: Name, value: string): void {
    try {
      localStorage.setItem(name, value);
    } catch {
      // See above.
    }
  },
};
