// The addresses in the private network of an application.

export const slotMax = 97

/** Programs trust proxies in private ranges. Real networks avoid this one, which is part of Docker's default bridge. */
const prefix = '172.17.255.'

export const podAddresses = {
  subnet: `${prefix}0/24`,
  bridge: `${prefix}1`,
  /** A service keeps its slot while its pod exists, also when other services come and go. */
  service: (slot: number) => `${prefix}${slot + 2}`,
  /** Returns the address of a container that starts beside its predecessor. Each service has two of these. */
  spare: (index: number) => `${prefix}${254 - index}`,
  /** Returns the address of a link to something outside the application (io/links.ts). */
  link: (index: number) => `${prefix}${index + 100}`,
}
