// The media type of a file without an extension, by its first bytes (after the WHATWG MIME Sniffing Standard).
//
// Content in IPFS often has no name at all. Its author can publish a page at the same origin anyway, so a guess gives
// nobody more rights.

export const sniffedBytes = 512

const signatures: readonly (readonly [RegExp, string])[] = [
  [/^\x89PNG\r\n/, 'image/png'],
  [/^\xff\xd8\xff/, 'image/jpeg'],
  [/^GIF8[79]a/, 'image/gif'],
  [/^RIFF.{4}WEBP/s, 'image/webp'],
  [/^RIFF.{4}WAVE/s, 'audio/wav'],
  [/^.{4}ftypavi[fs]/s, 'image/avif'],
  [/^.{4}ftyp/s, 'video/mp4'],
  [/^.E\xdf\xa3/s, 'video/webm'],
  [/^ID3/, 'audio/mpeg'],
  [/^OggS/, 'application/ogg'],
  [/^%PDF-/, 'application/pdf'],
  [/^(\xef\xbb\xbf)?\s*(<[?!][^>]*>\s*)*<svg\b/i, 'image/svg+xml'],
  [
    /^(\xef\xbb\xbf)?\s*<(!doctype html|!--|html|head|meta|title|body|script|style|div|h1|p|a)[\s>]/i,
    'text/html; charset=utf-8',
  ],
  [/^\s*(\{\s*["}]|\[\s*[[{"\]])/, 'application/json'],
]

export function sniffMediaType(head: Uint8Array): string {
  const text = Buffer.from(head).toString('latin1')
  const known = signatures.find(([signature]) => signature.test(text))
  if (known !== undefined) return known[1]
  // Text has no control characters but tabs, line ends and the escapes of terminals.
  const isBinary = head.some(byte => byte < 9 || (byte > 13 && byte < 27))
  return isBinary ? 'application/octet-stream' : 'text/plain; charset=utf-8'
}
