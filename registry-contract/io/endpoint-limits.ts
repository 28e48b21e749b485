// What an Ethereum endpoint means when it refuses a request: providers have limits of their own and no common words.
//
// EIP-1474 has one code for all of them (-32005, "limit exceeded"), and few follow it. The words are those that Infura,
// Alchemy, QuickNode, Ankr, drpc, PublicNode, Pocket, geth, erigon and reth answered with in 2026; the test lists them.

/** `rate`: too many requests for now. `range`: too many blocks. `results`: too many logs in these blocks. */
export type Limit = 'rate' | 'range' | 'results'

const rate = /too many requests|request (rate|count)|rate.?limit|throughput|per.?second|\/ ?sec/i
/** Words that mean the rate, unless the refusal is about the size of the request. */
const allowance = /credits|capacity|quota/i
const size = /\b(blocks|ranges?|results|response size)\b/i
const results = /results|response size|logs matched|timeout|timed out/i
const range = /range|distance|span|too (many|large|big|wide)|limit|exceed|10,?000/i

/** Returns undefined if the refusal has another reason. */
export function limitOf({
  code,
  message,
}: {
  readonly code: number
  readonly message: string
}): Limit | undefined {
  if (/revert/i.test(message)) return undefined
  if (code === 429 || rate.test(message) || (allowance.test(message) && !size.test(message))) return 'rate'
  if (results.test(message)) return 'results'
  return range.test(message) || code === -32005 ? 'range' : undefined
}

/** The number of blocks that a refusal suggests; undefined if it names none. */
export function blocksIn(message: string): number | undefined {
  const [, first, last] = /\[?(0x[\da-f]+|\d+)(?:, ?|-)(0x[\da-f]+|\d+)\]?\.?(?: |$)/i.exec(message) ?? []
  const isSpan = /should work|try with|retry with/i.test(message) && first !== undefined
  if (isSpan && Number(last) >= Number(first)) return Number(last) - Number(first) + 1
  // "up to a 2K block range", "max block range = 5000", "limit of 10000", "limited to 0 - 10000 blocks range"
  const words = message.replaceAll(/(\d),(\d{3})/g, '$1$2').replace(/block range = \d+,/, '')
  const found =
    /limit of (\d+)(k?)/i.exec(words) ??
    /(\d+)(k?)(?=[ -]*(?:blocks?|range))/i.exec(words) ??
    /(?:max|maximum|limit|limited|distance|over|range)[^\d]{0,24}(\d+)(k?)/i.exec(words)
  const blocks = found === null ? 0 : Number(found[1]) * (found[2] === '' ? 1 : 1000)
  return blocks > 0 ? blocks : undefined
}
