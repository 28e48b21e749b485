// The path of a Unix socket that a user names.

import { Fault } from '../fault.ts'

/** Size of `sun_path` without its final zero (unix(7)). */
const bytesMax = process.platform === 'linux' ? 107 : 103

/** The socket need not exist yet. Fault input/invalid. */
export function requireSocketPath(path: string): string {
  if (path === '' || Buffer.byteLength(path) > bytesMax)
    throw new Fault('input/invalid', `the path of a Unix socket must have 1 to ${bytesMax} bytes: "${path}"`)
  // Node.js takes a number for a TCP port.
  return path.includes('/') ? path : `./${path}`
}
