// The child process that compiles one large list and ends. `compiled-lists.ts` starts it.

import { once } from 'node:events'
import { type FaultCode, isFault } from '../../../base/fault.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { encodeList } from '../compiled-list.ts'
import { createMatcher } from '../regular-expressions.ts'
import { readPieces } from './list-pieces.ts'
import { type ListFormat, parseList } from './parse-list.ts'

export interface CompilerJob extends ListFormat {
  readonly path: string
  readonly key: string
  /** File for the result. Without one, the result is in the reply. */
  readonly target: string | undefined
  /** A list with fewer names is only counted. */
  readonly namesMin: number
}

export interface CompilerReply {
  readonly names: number
  /** The result, if it is not in the file. */
  readonly parts?: readonly Uint8Array[]
  /** Why the result is not in the file. */
  readonly unwritten?: string
}

export interface CompilerFault {
  readonly code: FaultCode
  readonly what: string
  readonly hint: string
  /** The code of the system's error, such as EACCES. */
  readonly cause: { readonly code: string | undefined }
}

async function compile(job: CompilerJob): Promise<CompilerReply> {
  const list = await parseList({ [Symbol.iterator]: () => readPieces(job.path) }, job, createMatcher())
  const { names } = list.counts
  if (names < job.namesMin) return { names }
  const parts = encodeList(list, job.key)
  if (job.target === undefined) return { names, parts }
  try {
    await writeWhole(job.target, parts)
    return { names }
  } catch (error) {
    if (!isFault(error)) throw error
    return { names, parts, unwritten: error.message }
  }
}

function describe(error: unknown): CompilerFault {
  if (!isFault(error)) throw error
  const cause = { code: (error.cause as NodeJS.ErrnoException | undefined)?.code }
  return { code: error.code, what: error.message, hint: error.hint, cause }
}

// Nobody needs the result after the resolver has ended.
process.on('disconnect', () => process.exit())
const [job] = await once(process, 'message')
process.send!(await compile(job).catch(describe), () => process.disconnect!())
