// Files with secrets on the author's own machine, such as `.dev.vars` and `.env`. `inxt publish` never publishes them.

import { parseEnv } from 'node:util'
import { Fault } from '../../../base/fault.ts'

/** `text` is the result of `readTextFile`, which knows byte-order marks. Fault config/invalid. */
export function parseSecretFile(text: string, path: string): Record<string, string> {
  if (text.includes('\0'))
    throw new Fault('config/invalid', `${path} is not in UTF-8: save it in this encoding`)
  return parseEnv(text.replace(/\r\n?/g, '\n')) as Record<string, string>
}
