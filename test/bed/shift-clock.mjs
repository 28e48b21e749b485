// Loaded into an edge with --import. It shifts the system time of that one process by the milliseconds in the file that
// INXT_TEST_CLOCK names, and follows changes of the file.

import { readFileSync } from 'node:fs'

const RealDate = Date
let shiftMs = 0
const read = () => {
  shiftMs = Number(readFileSync(process.env.INXT_TEST_CLOCK, 'utf8'))
}
read()
setInterval(read, 200).unref()

const now = () => RealDate.now() + shiftMs
globalThis.Date = new Proxy(RealDate, {
  construct: (target, given) => Reflect.construct(target, given.length === 0 ? [now()] : given),
  get: (target, key) => (key === 'now' ? now : target[key]),
})
