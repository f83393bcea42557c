export default async function faults(app) {
  app.get('/do/crash', () => process.exit(1));
  app.get('/do/error', () => Promise.reject(new Error('bad value')));
  app.get('/do/slow', () => new Promise((resolve) => setTimeout(resolve, 12_000, '')));
}
