// The static Huffman code of HPACK (RFC 7541 §5.2 and Appendix B), derived from the lengths of its codes.
//
// The code is canonical: among codes of one length, the smaller symbol has the smaller code, and shorter codes come
// first. So 257 lengths define it. Decoding reads 4 bits at a time through a table made at start: no code is shorter
// than 5 bits, so 4 bits complete at most one symbol. Reading single bits would take four times as long.

/** One base-36 digit for each byte value, 32 per row, then EOS. */
const lengths = [
  'dnsssssssoussussssssssusssssssss',
  '6aacd68baa8b8666555666666678f6ca',
  'd67777777777777777777777878djde6',
  'f56565666577666567655677777fbeds',
  'kmkkmmmnmnnnnnonoomnonnnnlmnmnno',
  'mlkmmnnlnmmolmnnllmlnmnnkmmmnmmn',
  'qqkjmnmpqqqrrqopjlqrrqrollqqsrrr',
  'koklmllnmmppooqnqrqqrrrrrsrrrrrq',
  'u',
]
  .join('')
  .split('')
  .map(digit => Number.parseInt(digit, 36))
const eos = 256

const codes = canonicalCodes()

function canonicalCodes(): number[] {
  const symbols = lengths.map((_, symbol) => symbol).sort((a, b) => lengths[a]! - lengths[b]! || a - b)
  const made: number[] = []
  let code = 0
  let length = 0
  for (const symbol of symbols) {
    code <<= lengths[symbol]! - length
    length = lengths[symbol]!
    made[symbol] = code++
  }
  return made
}

const noSymbol = -1
const invalid = -2
/** For each node of the code tree and each 4 bits: the next node, and the symbol that they complete. */
const { next, completed, isValidEnd } = stateTable()

function stateTable() {
  const children: [number, number][] = [[invalid, invalid]]
  const leaf = (symbol: number): number => -10 - symbol
  for (const [symbol, code] of codes.entries()) {
    let node = 0
    for (let bit = lengths[symbol]! - 1; bit > 0; bit--) {
      const side = (code >> bit) & 1
      if (children[node]![side] === invalid) children[node]![side] = children.push([invalid, invalid]) - 1
      node = children[node]![side]!
    }
    children[node]![code & 1] = leaf(symbol)
  }
  const next = new Int16Array(children.length * 16)
  const completed = new Int16Array(children.length * 16).fill(noSymbol)
  for (let from = 0; from < children.length * 16; from++) {
    let node = from >> 4
    for (let bit = 3; bit >= 0 && node !== invalid; bit--) {
      node = children[node]![(from >> bit) & 1]!
      if (node <= leaf(0)) {
        completed[from] = leaf(0) - node
        node = completed[from] === eos ? invalid : 0
      }
    }
    next[from] = node
  }
  // §5.2: the padding is the start of EOS, all ones, and shorter than a byte.
  const isValidEnd = new Uint8Array(children.length)
  for (let node = 0, depth = 0; depth < 8; depth++, node = children[node]![1]!) isValidEnd[node] = 1
  return { next, completed, isValidEnd }
}

let decoded = Buffer.allocUnsafeSlow(1024)

/** Returns Latin-1 text, at most 8/5 as long as the input; undefined for an invalid code. */
export function huffmanDecode(bytes: Uint8Array, start = 0, end = bytes.length): string | undefined {
  if (decoded.length < 2 * (end - start)) decoded = Buffer.allocUnsafeSlow(2 * (end - start))
  const out = decoded
  let length = 0
  let state = 0
  for (let i = start * 2; i < end * 2; i++) {
    const half = i & 1 ? bytes[i >> 1]! & 15 : bytes[i >> 1]! >> 4
    const step = (state << 4) | half
    state = next[step]!
    if (state === invalid) return undefined
    if (completed[step] !== noSymbol) out[length++] = completed[step]!
  }
  return isValidEnd[state] === 1 ? out.toString('latin1', 0, length) : undefined
}
