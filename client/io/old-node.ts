// The library runs in the Node.js of its caller, which may be too old.

import { Fault, isFault } from '../../base/fault.ts'

const majorMin = 26

/** Throws `error`, or `config/invalid` if an old Node.js is its likely cause. */
export function explainOldNode(error: unknown): never {
  const { node } = process.versions
  if (isFault(error) || Number.parseInt(node, 10) >= majorMin) throw error
  throw new Fault(
    'config/invalid',
    `The library needs Node.js ${majorMin} or newer. This is Node.js ${node}.`,
    {
      hint: `Run your program with Node.js ${majorMin}.`,
      cause: error,
    },
  )
}
