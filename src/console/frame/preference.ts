type Name = 'theme' | 'single-keys';

/** User preferences in localStorage. If storage is blocked, a preference lasts only until the page is closed. */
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
      // localStorage is blocked, so the preference is not persisted.
    }
  },
};
