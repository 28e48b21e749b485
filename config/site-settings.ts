// Settings of how sites are served: compression, HSTS, the request log, access by CID.

import { gib, mib, onOff, type SettingDefinition } from './setting-definition.ts'

export const siteSettings = {
  'site.variantBytesMax': {
    default: 64 * mib,
    unit: 'bytes',
    min: mib,
    max: 8 * gib,
    description: 'Memory for compressed copies of files. Evicted copies are compressed again on request.',
    advice: 'The default holds the text of a few hundred sites.',
  },
  'site.hstsS': {
    default: 31_536_000,
    unit: 's',
    min: 0,
    max: 63_072_000,
    description:
      'How long browsers use only HTTPS after a visit (Strict-Transport-Security); 0 turns it off.',
    advice: 'Use 0 if the HTTP port is not 80: browsers keep the port (RFC 6797 §8.3).',
  },
  'requestLog.retentionMs': {
    default: 3 * 86_400_000,
    unit: 'ms',
    min: 0,
    max: 90 * 86_400_000,
    description: 'How long requests are stored for the owners of sites; 0 turns the log off and deletes it.',
    advice: 'The log contains the addresses of visitors, so choose what your privacy policy allows.',
  },
  'requestLog.bytesMax': {
    default: 128 * mib,
    unit: 'bytes',
    min: 4 * mib,
    max: gib,
    description:
      'Disk space for the request log. When it is full, the largest site loses its oldest requests.',
    advice: 'Raise it to keep more of busy sites. A value below the size of the file empties the log.',
  },
  'gateway.subdomains': {
    ...onOff,
    description: 'Whether published sites are also served by their CID, as <cid>.ipfs.<suffix>.',
    advice: 'Turn it off to serve sites under their names only.',
  },
  'gateway.domain': {
    default: '',
    unit: 'label',
    pattern: /^((?=.{1,180}$)[a-z0-9-]{1,63}(\.[a-z0-9-]{1,63})*)?$/,
    expected: 'a domain in lower case, or empty',
    description: 'Domain under which the edge is also a gateway for ENS and IPFS. Empty turns that off.',
    advice: 'Use a domain that has no other purpose, and another one for each edge.',
  },
  'gateway.allow': {
    default: '',
    unit: 'list',
    pattern: /^[^\s,]+(,[^\s,]+)*$|^$/,
    expected: 'names, names after *., IPNS keys and CIDs, separated by commas, or empty',
    description: 'The only sites that the gateway for ENS and IPFS serves. If it is empty, it serves all.',
    advice: 'Set it unless you accept responsibility for what anybody publishes.',
  },
  'gateway.cacheBytesMax': {
    default: 4 * gib,
    unit: 'bytes',
    min: 4 * mib,
    max: 1024 * 1024 * gib,
    description: 'Disk space for the blocks that the gateway has fetched from IPFS.',
    advice: 'At an edge, it adds to store.bytesMax.',
  },
  'gateway.nameTtlMs': {
    default: 30_000,
    unit: 'ms',
    min: 100,
    max: 3_600_000,
    description: 'How long the gateway caches the CID of an ENS name, an IPNS key or a DNSLink at most.',
    advice: 'Raise it if your endpoints limit requests. New versions then appear later.',
  },
} as const satisfies Record<string, SettingDefinition>
