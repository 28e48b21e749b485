// An owner's list of edges. An item is the key of a registry entry, an IPv4 address, or `KEY ADDRESS` for an edge that
// counts only while it has that address.
//
// A key counts wherever its edge moves. An address counts for whoever has it, so commands list one only in a private
// network, or until its edge has proved a key there.

export interface ListableEdge {
  /** IPv4 address; empty if the edge has none. */
  readonly address: string
  readonly peerKey?: string | undefined
}

export const isPeerKey = (text: string): boolean => /^0x[0-9a-f]{64}$/.test(text)

export function isListed(
  list: ReadonlySet<string> | readonly string[],
  { address, peerKey }: ListableEdge,
): boolean {
  const items = peerKey === undefined ? [address] : [address, peerKey, `${peerKey} ${address}`]
  return items.some(item => ('has' in list ? list.has(item) : list.includes(item)))
}
