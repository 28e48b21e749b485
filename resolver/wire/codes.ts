// Numbers and mnemonics of DNS types, classes, response codes and opcodes.
//
// Codes stay numbers in the program, so unknown types (RFC 3597) need no special case; only the text format uses
// mnemonics. The numbers are those of the IANA registry "Domain Name System (DNS) Parameters".

export const types = {
  A: 1,
  NS: 2,
  MD: 3,
  MF: 4,
  CNAME: 5,
  SOA: 6,
  MB: 7,
  MG: 8,
  MR: 9,
  NULL: 10,
  WKS: 11,
  PTR: 12,
  HINFO: 13,
  MINFO: 14,
  MX: 15,
  TXT: 16,
  RP: 17,
  AFSDB: 18,
  X25: 19,
  ISDN: 20,
  RT: 21,
  NSAP: 22,
  'NSAP-PTR': 23,
  SIG: 24,
  KEY: 25,
  PX: 26,
  GPOS: 27,
  AAAA: 28,
  LOC: 29,
  NXT: 30,
  EID: 31,
  NIMLOC: 32,
  SRV: 33,
  ATMA: 34,
  NAPTR: 35,
  KX: 36,
  CERT: 37,
  A6: 38,
  DNAME: 39,
  SINK: 40,
  OPT: 41,
  APL: 42,
  DS: 43,
  SSHFP: 44,
  IPSECKEY: 45,
  RRSIG: 46,
  NSEC: 47,
  DNSKEY: 48,
  DHCID: 49,
  NSEC3: 50,
  NSEC3PARAM: 51,
  TLSA: 52,
  SMIMEA: 53,
  HIP: 55,
  NINFO: 56,
  RKEY: 57,
  TALINK: 58,
  CDS: 59,
  CDNSKEY: 60,
  OPENPGPKEY: 61,
  CSYNC: 62,
  ZONEMD: 63,
  SVCB: 64,
  HTTPS: 65,
  DSYNC: 66,
  HHIT: 67,
  BRID: 68,
  SPF: 99,
  UINFO: 100,
  UID: 101,
  GID: 102,
  UNSPEC: 103,
  NID: 104,
  L32: 105,
  L64: 106,
  LP: 107,
  EUI48: 108,
  EUI64: 109,
  NXNAME: 128,
  TKEY: 249,
  TSIG: 250,
  IXFR: 251,
  AXFR: 252,
  MAILB: 253,
  MAILA: 254,
  ANY: 255,
  URI: 256,
  CAA: 257,
  AVC: 258,
  DOA: 259,
  AMTRELAY: 260,
  RESINFO: 261,
  WALLET: 262,
  TA: 32768,
  DLV: 32769,
} as const

export const classes = { IN: 1, CH: 3, HS: 4, NONE: 254, ANY: 255 } as const

/** Codes above 15 need EDNS: the header has only four bits. */
export const rcodes = {
  NOERROR: 0,
  FORMERR: 1,
  SERVFAIL: 2,
  NXDOMAIN: 3,
  NOTIMP: 4,
  REFUSED: 5,
  YXDOMAIN: 6,
  YXRRSET: 7,
  NXRRSET: 8,
  NOTAUTH: 9,
  NOTZONE: 10,
  BADVERS: 16,
  BADCOOKIE: 23,
} as const

export const opcodes = { QUERY: 0, STATUS: 2, NOTIFY: 4, UPDATE: 5 } as const

function words(table: Readonly<Record<string, number>>): ReadonlyMap<number, string> {
  return new Map(Object.entries(table).map(([word, code]) => [code, word]))
}

const typeWords = words(types)
const classWords = words(classes)
const rcodeWords = words(rcodes)

/** Returns `A`, or `TYPE65280` for a type without a mnemonic (RFC 3597 §5). */
export function typeText(type: number): string {
  return typeWords.get(type) ?? `TYPE${type}`
}

export function classText(code: number): string {
  return classWords.get(code) ?? `CLASS${code}`
}

export function rcodeText(rcode: number): string {
  return rcodeWords.get(rcode) ?? `RCODE${rcode}`
}

function parse(text: string, table: Readonly<Record<string, number>>, prefix: string): number | undefined {
  const word = text.toUpperCase()
  if (Object.hasOwn(table, word)) return table[word]
  if (!word.startsWith(prefix) || !/^[0-9]{1,5}$/.test(word.slice(prefix.length))) return undefined
  const code = Number(word.slice(prefix.length))
  return code <= 0xffff ? code : undefined
}

/** Parses a type in any case. Returns undefined for an unknown word. */
export function parseType(text: string): number | undefined {
  return parse(text, types, 'TYPE')
}

export function parseClass(text: string): number | undefined {
  return parse(text, classes, 'CLASS')
}
