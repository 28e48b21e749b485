// HTML pages of the edge itself, mostly errors: what happened, what it means, what to try.
//
// A page is one document without scripts, images or external requests, and its content policy enforces that, so a
// quoted hostile path stays text. The style is allowed by its hash instead of 'unsafe-inline'.

import { createHash } from 'node:crypto'
import { utf8 } from '../base/bytes.ts'
import { printableText } from '../base/text/printable-text.ts'
import { bytesResponse, type Field, type IngressResponse, isNamed } from './semantics/message.ts'

export interface PageContent {
  readonly status: number
  readonly title: string
  readonly what: string
  readonly meaning: string
  readonly hint: string
}

const style = `
:root{color-scheme:light dark;--paper:#fbfaf7;--ink:#1c2430;--soft:#5b6573;--line:#d9d5cb;--mark:#b3401f}
@media (prefers-color-scheme:dark){:root{--paper:#12161c;--ink:#e9e6df;--soft:#9aa5b3;--line:#2b333e;
--mark:#ff9a73}}
*{box-sizing:border-box}
body{margin:0;min-height:100vh;display:grid;place-items:center;padding:2rem 1.25rem;background:var(--paper);
color:var(--ink);font:1.0625rem/1.6 ui-sans-serif,system-ui,sans-serif}
main{width:100%;max-width:36rem}
svg{display:block;width:9rem;height:auto;margin-bottom:1.5rem}
line{stroke:var(--line);stroke-width:2}circle{fill:var(--paper);stroke:var(--soft);stroke-width:2}
.cut{stroke:var(--mark);stroke-dasharray:3 5}.off{stroke:var(--mark);stroke-dasharray:3 4}
p.status{margin:0;color:var(--mark);font:600 .9rem/1.4 ui-monospace,monospace;letter-spacing:.08em}
h1{margin:.2rem 0 1.4rem;font-size:clamp(1.6rem,5vw,2.2rem);line-height:1.2;
letter-spacing:-.015em;text-wrap:balance}
dl{margin:0;border-top:1px solid var(--line)}
dl div{padding:.85rem 0;border-bottom:1px solid var(--line)}
dt{color:var(--soft);font-size:.85rem}dd{margin:0;overflow-wrap:anywhere}
footer{margin-top:1.4rem;color:var(--soft);font-size:.85rem}
`

/** Four edges; on error pages the links to the last one are interrupted. */
function illustration(interrupted: boolean): string {
  const [cut, off] = interrupted ? [' class="cut"', ' class="off"'] : ['', '']
  return `<svg viewBox="0 0 144 60" aria-hidden="true"><line x1="14" y1="30" x2="72" y2="12"/>
<line x1="14" y1="30" x2="72" y2="48"/><line x1="72" y1="12" x2="72" y2="48"/>
<line${cut} x1="72" y1="12" x2="130" y2="30"/><line${cut} x1="72" y1="48" x2="130" y2="30"/>
<circle cx="14" cy="30" r="6"/><circle cx="72" cy="12" r="6"/><circle cx="72" cy="48" r="6"/>
<circle${off} cx="130" cy="30" r="6"/></svg>`
}

const formStyle = `${style}
main{max-width:24rem}p{overflow-wrap:anywhere}label{display:block;margin:1rem 0 .25rem}
input,button{width:100%;min-height:3rem;padding:.5rem .75rem;border:1px solid var(--soft);border-radius:.4rem;
background:none;color:inherit;font:inherit}
button{margin-top:1.5rem;background:var(--ink);color:var(--paper);font-weight:600;cursor:pointer}
:focus-visible{outline:2px solid var(--ink);outline-offset:2px}[role=alert]{color:var(--mark);font-weight:600}
`

const textStyle = `${style}
main{max-width:40rem;min-width:0}h1,p{overflow-wrap:anywhere}h2{margin:2rem 0 .5rem;font-size:1.25rem}
pre{padding:.75rem 1rem;border:1px solid var(--line);border-radius:.4rem;font-size:.9rem;white-space:pre-wrap;
overflow-wrap:anywhere}code{font-family:ui-monospace,monospace}
table{width:100%;border-collapse:collapse}th,td{padding:.4rem 0;border-bottom:1px solid var(--line)}
th{font-weight:400;text-align:left}td{padding-left:1rem;text-align:right;white-space:nowrap}
`

const policyFor = (css: string): string =>
  [
    "default-src 'none'",
    `style-src 'sha256-${createHash('sha256').update(css).digest('base64')}'`,
    "base-uri 'none'",
    "frame-ancestors 'none'",
  ].join('; ')
const errorPolicy = `${policyFor(style)}; form-action 'none'`
const textPolicy = `${policyFor(textStyle)}; form-action 'none'`
/** Browsers apply `form-action` to redirects too, and the page behind the form may lead to another host. */
const formPolicy = policyFor(formStyle)

/** An HTML response that is never cached. All texts are escaped here. */
export function errorPage(text: PageContent, fields: readonly Field[] = []): IngressResponse {
  const page = bytesResponse(text.status, [...headWith(errorPolicy), ...fields], utf8(explanation(text)))
  return text.status < 400 ? page : { ...page, failure: `${text.title}: ${text.what}` }
}

/** A refusal with a form. The caller has escaped the texts in `html`, and `what` is for the request log. */
export function formPage(
  { status, title, what, html }: Pick<PageContent, 'status' | 'title' | 'what'> & { readonly html: string },
  fields: readonly Field[],
): IngressResponse {
  const body = utf8(document(title, formStyle, `<h1>${escapeHtml(title)}</h1>\n${html}`))
  return {
    ...bytesResponse(status, [...headWith(formPolicy), ...fields], body),
    failure: `${title}: ${what}`,
  }
}

/** A page that reports no error. The caller has escaped the texts in `html`. */
export function textPage(title: string, html: string, footer: string): IngressResponse {
  const main = `${illustration(false)}\n<h1>${escapeHtml(title)}</h1>\n${html}`
  return bytesResponse(200, headWith(textPolicy), utf8(document(title, textStyle, main, footer)))
}

function headWith(policy: string): Field[] {
  return [
    ['Content-Type', 'text/html; charset=utf-8'],
    ['Cache-Control', 'no-store'],
    ['Content-Security-Policy', policy],
    ['X-Content-Type-Options', 'nosniff'],
    ['Referrer-Policy', 'strict-origin-when-cross-origin'],
  ]
}

export const requestIdLength = 16

const idText = (id: string): string => `<br>Request id: ${id}`
/** Requests may share a page, so it has a blank for the id. Filling that in keeps Content-Length right. */
const pageEnd = `${' '.repeat(idText('').length + requestIdLength)}</footer>\n</main>\n</html>\n`
const pageEndBytes = Buffer.from(pageEnd)

/** Adds the id as a header field, and to the text if the page is one of ours. */
export function withRequestId(response: IngressResponse, id: string): IngressResponse {
  let { body } = response
  if (body instanceof Uint8Array && pageEndBytes.equals(body.subarray(-pageEnd.length))) {
    const copy = Buffer.from(body)
    copy.write(idText(id), copy.length - pageEnd.length)
    body = copy
  }
  // A function or origin may pass on the id of another request.
  const fields = response.fields.filter(field => !isNamed(field[0], 'x-inxt-request-id'))
  fields.push(['X-Inxt-Request-Id', id])
  return { ...response, body, fields }
}

export function escapeHtml(text: string): string {
  const entities: Record<string, string> = {
    '&': '&amp;',
    '<': '&lt;',
    '>': '&gt;',
    '"': '&quot;',
    "'": '&#39;',
  }
  return printableText(text).replace(/[&<>"']/g, char => entities[char]!)
}

function explanation({ status, title, what, meaning, hint }: PageContent): string {
  const rows = [
    ['What happened', what],
    ['What it means', meaning],
    ['What to try', hint],
  ]
  const list = rows
    .map(([term, text]) => `<div><dt>${term}</dt><dd>${escapeHtml(text!.replaceAll('\n', ' '))}</dd></div>`)
    .join('\n')
  const main = `${illustration(status >= 400)}
<p class="status">${status}</p>
<h1>${escapeHtml(title)}</h1>
<dl>
${list}
</dl>`
  return document(title, style, main)
}

function document(
  title: string,
  css: string,
  main: string,
  footer = 'This message comes from an INXT edge, not from the site.',
): string {
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="robots" content="noindex">
<title>${escapeHtml(title)}</title>
<style>${css}</style>
<main>
${main}
<footer>${escapeHtml(footer)}${pageEnd}`
}
