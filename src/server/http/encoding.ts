export function acceptsGzip(accepted: string): boolean {
  return accepted.split(',').some((entry) => {
    const [coding, quality = 'q=1'] = entry.split(';').map((part) => part.trim().toLowerCase());
    return coding === 'gzip' && Number(quality.slice(2)) > 0;
  });
}
