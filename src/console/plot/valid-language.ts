/**
 * uPlot passes `navigator.language` to Intl when it is loaded. Browsers take that from the environment, so it can be a
 * POSIX locale such as `en-US@posix`, which Intl rejects. Import this module before uPlot.
 */
try {
  Intl.getCanonicalLocales(navigator.language);
} catch {
  Object.defineProperty(navigator, 'language', { value: 'en-US' });
}
