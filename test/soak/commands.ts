// Rule 3: every command ends. It succeeds, or names a fault that there was.

import type { FaultCode } from '../../base/fault.ts'
import type { Ran } from '../harness/processes.ts'
import { type Result, Violation } from './model.ts'

export interface Outcome<T = unknown> {
  readonly result: Result
  /** Output of a successful command. */
  readonly json: T
  /** Empty on success. */
  readonly error: string
}

interface Printed {
  readonly error?: { code: string; message: string; meaning: string; hint: string }
}

/** Codes for which the manual promises that nothing changed. After any other, the change may have been made. */
const refusals =
  /^(publish\/(too-few-copies|refused)|chain\/(reverted|disputed)|access\/denied|input\/|name\/|store\/full)/

/** `explained` has the codes that recent faults explain. `ran` is undefined if the command's machine lost power. */
export function judgeCommand<T>(
  line: string,
  ran: Ran | undefined,
  explained: readonly FaultCode[],
  report: (violation: Violation) => void,
): Outcome<T> {
  if (ran === undefined) return { result: 'unknown', json: {} as T, error: 'its machine lost power' }
  const json = parsed(ran.stdout) as T & Printed
  // The rules for lists allow the gaps that a list names.
  const isPartial = ran.code === 2 && !json.error && /The result may be incomplete/.test(ran.stderr)
  // A server that is still fetching files makes an incomplete backup, which can be restored all the same.
  if (ran.code === 0 || isPartial || 'lost' in json) return { result: 'confirmed', json, error: '' }
  const { code = '', message, meaning, hint } = json.error ?? {}
  const error = json.error ? `${code}: ${message} | ${meaning} | ${hint}` : ran.stdout + ran.stderr
  if (!explained.some(one => one === code)) {
    const why = explained.length === 0 ? 'although nothing is wrong' : 'and names no true cause'
    report(new Violation(3, `\`${line}\` failed ${why}: ${error}`))
  }
  return { result: refusals.test(code) ? 'refused' : 'unknown', json, error }
}

function parsed(text: string): object {
  try {
    return JSON.parse(text)
  } catch {
    return {}
  }
}
