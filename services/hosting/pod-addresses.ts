// The addresses in the private network of an application.

/** RFC 5737 reserves this range for examples, so no program means a real host by it. */
const prefix = '192.0.2.'
export const podSubnet = `${prefix}0/24`
export const bridgeAddress = `${prefix}1`
export const slotMax = 97

/** A service keeps its slot while its pod exists, also when other services come and go. */
export function serviceAddress(slot: number): string {
  return `${prefix}${slot + 2}`
}

/** Each link to something outside the application (io/links.ts) has one of these addresses. */
export function linkAddress(index: number): string {
  return `${prefix}${index + 100}`
}
