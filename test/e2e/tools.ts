// Calls of `dig` and `curl` for the end-to-end tests.

import { ran } from '../harness/processes.ts'

/** The lines of `dig +short`, sorted. */
export async function digShort(server: string, port: number, ...words: string[]): Promise<string[]> {
  const { stdout } = await dig(server, port, '+short', ...words)
  return stdout.split('\n').filter(Boolean).sort()
}

export async function dig(
  server: string,
  port: number,
  ...words: string[]
): Promise<{ code: number; stdout: string }> {
  return ran('dig', [`@${server}`, '-p', `${port}`, '+tries=3', '+time=5', ...words])
}

/** Arguments of curl for a registered name at one edge; `words` are added. */
export function curlArgs(
  edge: { address: string; httpPort: number },
  host: string,
  path: string,
  ...words: string[]
): string[] {
  const url = `http://${host}:${edge.httpPort}${path}`
  return ['-sS', '--max-time', '60', '--resolve', `${host}:${edge.httpPort}:${edge.address}`, ...words, url]
}
