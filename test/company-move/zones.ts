// The 20 zones of the company, and the questions whose answers must not change when they move.

export interface CompanyZone {
  readonly name: string
  /** The name of its export. */
  readonly file: string
  /** Lines of a zone file without TTL and class. The old provider adds the SOA and NS records. */
  readonly records: readonly string[]
  /** Names with a type that the zone does not have, and must not gain. */
  readonly missing: readonly string[]
}

export const providerHosts = ['ns1.provider.net', 'ns2.provider.net']
export const mainZone = 'example.com'
export const subdomain = `dev.${mainZone}`
export const signedZone = 'example.org'
export const earlierSignedZone = 'example.de'
/** The zones that the old provider signs. */
export const signedZones = [signedZone, earlierSignedZone]
/** The zones that the previous release adds. */
export const earlierZones = [earlierSignedZone, 'example-mail.com', 'example-news.org', '1.1.60.in-addr.arpa']
/** The zones that somebody releases by mistake: one that the previous release adds, and another one. */
export const releasedZones = ['example-mail.com', 'example-billing.de']
/** Stays with a third party, and delegates one of its names to the company. */
export const partnerZone = 'partner.org'
export const classlessZone = '0/26.2.1.60.in-addr.arpa'

const mail = [
  `@ MX 10 mail.${mainZone}.`,
  `@ MX 20 mx.${partnerZone}.`,
  '@ TXT "v=spf1 mx -all"',
  '_dmarc TXT "v=DMARC1; p=reject"',
  `s1._domainkey TXT "v=DKIM1; k=rsa; p=${'A'.repeat(230)}" "${'B'.repeat(162)}"`,
]
const web = ['@ A 60.1.1.1', '@ AAAA 2a0e:60::1', 'www CNAME @', '@ CAA 0 issue "letsencrypt.org"']
const services = [
  'mail A 60.1.1.25',
  'mail AAAA 2a0e:60::25',
  '_submission._tcp SRV 0 1 587 mail',
  `_25._tcp.mail TLSA 3 1 1 ${'ab'.repeat(32)}`,
  'api A 60.1.1.2',
  'api A 60.1.1.3',
  'api HTTPS 1 . alpn=h2',
  '*.apps A 60.1.1.80',
  `status CNAME status.${partnerZone}.`,
]
const parked = ['@ MX 0 .', '@ TXT "v=spf1 -all"']
const noWebsite = ['@ A', '@ AAAA', '@ HTTPS', 'www A', 'www AAAA', '_dnslink TXT']
const delegation = providerHosts.map(host => `dev NS ${host}.`)

function zone(name: string, records: string[], missing: string[], file = `${name}.zone`): CompanyZone {
  return { name, file, records, missing }
}

export const companyZones: readonly CompanyZone[] = [
  zone(mainZone, [...web, ...mail, ...services, ...delegation], ['@ HTTPS', 'mail TXT', 'any.apps AAAA']),
  zone(subdomain, ['git A 60.1.1.4', 'ci CNAME git', '*.review A 60.1.1.5'], noWebsite),
  zone(signedZone, [...web, ...mail, ...services], ['missing A', 'mail TXT', 'any.apps AAAA']),
  zone(earlierSignedZone, [...web, ...mail], ['missing A'], 'db.example.de'),
  zone('example-shop.com', [...web, 'checkout A 60.1.1.6'], ['@ MX'], 'example-shop.com.txt'),
  zone('example-blog.org', ['@ A 60.1.1.7', 'www A 60.1.1.7'], ['@ AAAA', 'www AAAA']),
  zone('example-app.com', ['@ A 60.1.1.8'], ['@ AAAA', 'www A']),
  zone('example-jobs.de', [`www CNAME status.${partnerZone}.`], ['@ A']),
  zone('example-pages.com', ['* A 60.1.1.9', '@ TXT "verification=1"'], ['@ A', 'www AAAA']),
  zone('xn--bcher-example-wob.de', web, ['@ MX']),
  zone('example-mail.com', mail, noWebsite),
  zone('example-news.org', mail, noWebsite),
  zone('example-billing.de', [...mail, `autoconfig CNAME mail.${mainZone}.`], noWebsite),
  zone('exampel.com', parked, noWebsite),
  zone('example-old.org', parked, noWebsite),
  zone('example-reserved.de', [], [...noWebsite, '@ MX', '@ TXT']),
  zone('1.1.60.in-addr.arpa', [`1 PTR ${mainZone}.`, `25 PTR mail.${mainZone}.`], [...noWebsite, '2 PTR']),
  zone(
    classlessZone,
    [`5 PTR office.${mainZone}.`],
    [...noWebsite, '6 PTR'],
    '0_26.2.1.60.in-addr.arpa.zone',
  ),
  zone('0.6.0.0.e.0.a.2.ip6.arpa', [`5.2${'.0'.repeat(22)} PTR mail.${mainZone}.`], noWebsite),
  zone(`_acme-challenge.${partnerZone}`, ['@ TXT "first-token"', '@ TXT "second-token"'], noWebsite),
]

function questionsOf(zone: string, lines: readonly string[]): string[] {
  const questions = lines.map(line => {
    const [name, type] = line.replace('*', 'any').split(' ')
    return `${name}.${zone} ${type}`.replace('@.', '')
  })
  return [...new Set(questions)]
}

/** NS records are left out, because the move changes them. The last question follows the CNAME of RFC 2317. */
export const recordQuestions = [
  ...companyZones.flatMap(({ name, records }) =>
    questionsOf(name, records).filter(question => !question.endsWith(' NS')),
  ),
  '5.2.1.60.in-addr.arpa PTR',
]

export const missingQuestions = companyZones.flatMap(({ name, missing }) => questionsOf(name, missing))

export const isWithin = (name: string, zone: string): boolean => `.${name}`.endsWith(`.${zone}`)
