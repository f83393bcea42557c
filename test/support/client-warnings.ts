/** Passes the client library's process warnings to a callback. Node.js still prints any others. */
export function divertClientWarnings(onWarning: (code: string, message: string) => void): void {
  const printers = process.listeners('warning');
  process.removeAllListeners('warning').on('warning', (warning) => {
    if (warning.name === 'QuorateWarning')
      onWarning('code' in warning ? String(warning.code) : warning.name, warning.message);
    else for (const print of printers) print(warning);
  });
}
