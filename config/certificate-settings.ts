// Settings of TLS certificates: the authority, and how often it is used.

import { onOff, path, type SettingDefinition } from './setting-definition.ts'
import { originAddress } from './web-server.ts'

export const usualAuthority = 'https://acme-v02.api.letsencrypt.org/directory'
/** The usual authority issues this many new certificates a week for one registered domain. */
export const weeklyCertificatesMax = 50

export const certificateSettings = {
  'certificates.authority': {
    default: 'none',
    unit: 'url',
    pattern: /^(none|local|https:\/\/[!-~]{1,200}(,https:\/\/[!-~]{1,200})?)$/,
    expected: 'none, local, or the URL of an ACME directory, optionally a comma and a fallback directory',
    description:
      'Certificate authority for HTTPS. local is an authority of your own that browsers must trust.',
    advice: 'Set the ACME directory of a public authority. Setting it accepts its terms of service.',
  },
  'certificates.localFolder': {
    ...path,
    description: 'Folder of the local authority. If it is empty, the edge uses its own data folder.',
    advice:
      'Set the same folder for all edges on one machine, so that browsers need to trust only one certificate.',
  },
  'certificates.contact': {
    default: '',
    unit: 'address',
    pattern: /^(mailto:[!-~]{3,200})?$/,
    expected: 'mailto: and an address, or empty',
    description: 'Address at which the authority reaches you, for example before it revokes a certificate.',
    advice: 'Many authorities no longer require one.',
  },
  'certificates.externalAccount': {
    default: '',
    unit: 'label',
    pattern: /^([!-9;-~]{1,200}:[\w-]{16,200})?$/,
    expected: 'key identifier and HMAC key in base64url, joined by a colon, or empty',
    isSecret: true,
    description: 'Credentials of an existing account at the authority (RFC 8555 §7.3.4).',
    advice: 'Set it if the authority requires an external account binding.',
  },
  'certificates.trustFile': {
    ...path,
    description:
      'PEM file with the root certificates that verify the ACME server. If it is empty, those of Node.js are used.',
    advice: 'Set it for an ACME server of your own.',
  },
  'certificates.wildcards': {
    ...onOff,
    description: 'Whether edges order wildcard certificates, each of which covers all previews or all sites.',
    advice: 'Set the same value on all edges. Turn it off if the authority issues no wildcards.',
  },
  'certificates.ordersPerHour': {
    default: 20,
    unit: 'count',
    min: 1,
    max: 10_000,
    description: 'Maximum number of certificates that this edge orders per hour.',
    advice:
      "Stay below the rate limit of the authority. Let's Encrypt allows 300 in three hours per account.",
  },
  'certificates.sharesPerPeerPerHour': {
    default: 600,
    unit: 'count',
    min: 1,
    max: 1_000_000,
    description:
      'Maximum number of certificates, with their keys, that this edge sends to one other edge per hour.',
    advice: 'A new edge needs one for each host that it serves. A private network allows these in addition.',
  },
  'certificates.checkIntervalMs': {
    default: 60_000,
    unit: 'ms',
    min: 100,
    max: 3_600_000,
    description: 'Interval between checks for certificates that are due for renewal.',
    advice: 'Keep it below a hundredth of the shortest lifetime in use.',
  },
  'certificates.handshakeWaitMs': {
    default: 8000,
    unit: 'ms',
    min: 0,
    max: 60_000,
    description: 'How long the first TLS handshake of a host waits for its certificate to be issued.',
    advice: 'An order takes seconds; browsers give up after 10 s or more.',
  },
} as const satisfies Record<string, SettingDefinition>

/** Returns the settings that an invitation passes to a new edge. Omits the default CA to keep the invitation short. */
export function edgeDefaultsOf(
  settings: Readonly<Record<`certificates.${'authority' | 'contact'}` | 'origin.privateNetworks', string>>,
) {
  const { 'certificates.authority': authority, 'certificates.contact': contact } = settings
  // On another server, that address would lead to other programs.
  const privateNetworks = settings['origin.privateNetworks']
    .split(',')
    .filter(network => network !== `${originAddress}/32`)
    .join()
  return {
    authority: authority === usualAuthority ? '' : authority,
    contact,
    ...(privateNetworks !== '' && { privateNetworks }),
  }
}
