// A time before which an authority wants no order for a host.

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import type { Infer } from '../../base/schema.ts'
import { printableText } from '../../base/text/printable-text.ts'

const pause = v.object({
  /** Directory URL. */
  authority: v.string(),
  /** Unix time in ms. */
  endsAt: v.number(),
  reason: v.pipe(
    v.string(),
    v.transform(text => printableText(text.slice(0, 500))),
  ),
})
export type Pause = Infer<typeof pause>

export function pauseFault({ authority, endsAt, reason }: Pause): Fault {
  const what = `${authority} asked for a pause until ${new Date(endsAt).toISOString()}: ${reason}`
  return new Fault('certificate/refused', what)
}

/** Returns the pause with which another edge explains its refusal. */
export function pauseIn({ details }: Fault): Pause | undefined {
  const { success, output } = v.safeParse(pause, details?.['pause'])
  return success ? output : undefined
}
