// Finds the addresses that belong to one device.

/**
 * Returns the addresses of each device, in their given order. A MAC address does not count if several of its IPv4
 * addresses were in use at the same time: Wi-Fi repeaters and hosts of virtual machines use their own one for all
 * devices behind them. A device with a new lease uses one address after the other.
 */
export function groupDevices(
  addresses: readonly string[],
  hardwareOf: (address: string) => string | undefined,
  seen: ReadonlyMap<string, { readonly firstAt: number; readonly lastAt: number }>,
): { addresses: string[]; hardware: string }[] {
  const isShared = (own: readonly string[]): boolean =>
    own
      .filter(address => !address.includes(':'))
      .flatMap(address => seen.get(address) ?? [])
      .sort((a, b) => a.firstAt - b.firstAt)
      .some(({ firstAt }, i, times) => i > 0 && firstAt <= times[i - 1]!.lastAt)
  return [...Map.groupBy(addresses, hardwareOf)].flatMap(([hardware, own]) =>
    hardware === undefined || isShared(own)
      ? own.map(address => ({ addresses: [address], hardware: '' }))
      : { addresses: own, hardware },
  )
}
