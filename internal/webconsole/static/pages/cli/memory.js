// What the command line remembers. It is in the tab's storage, which is cleared when the session ends.

const mostLines = 200;
const longestLine = 4096;

export const history = () => JSON.parse(sessionStorage.getItem('shoal-history') ?? '[]');

export function remember(line) {
  if (line.length > longestLine) return;
  const lines = [...history().filter((old) => old !== line), line];
  sessionStorage.setItem('shoal-history', JSON.stringify(lines.slice(-mostLines)));
}

export const forgetHistory = () => sessionStorage.removeItem('shoal-history');

export const selected = () => Number(sessionStorage.getItem('shoal-database'));
export const select = (db) => sessionStorage.setItem('shoal-database', db);
