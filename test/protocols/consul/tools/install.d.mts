/** Where the programs are. */
export const folder: string;
