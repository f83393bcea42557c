/** Every member serves the console on its client port. */
export function consoleAddress(clientAddress: string, isEncrypted: boolean): string {
  return new URL(`${isEncrypted ? 'https' : 'http'}://${clientAddress}/`).href;
}
