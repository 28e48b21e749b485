// Preloaded with `--import`: moves `Date` by INXT_TEST_SHIFT_MS, so that nothing in an old recording has expired.

const shiftMs = Number(process.env.INXT_TEST_SHIFT_MS)
const realNow = Date.now

Date.now = () => realNow() + shiftMs
globalThis.Date = new Proxy(Date, {
  construct: (target, args, newTarget) =>
    Reflect.construct(target, args.length === 0 ? [Date.now()] : args, newTarget),
})
