// A share in percent, for commands and the dashboard.

/** Formats a share without rounding a small one to none or a large one to all. */
export function shareText(part: number, whole: number): string {
  if (whole === 0) return '–'
  const percent = Math.round((100 * part) / whole)
  if (percent === 0 && part > 0) return '< 1 %'
  return percent === 100 && part < whole ? '> 99 %' : `${percent} %`
}
