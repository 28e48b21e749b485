// Hides the file paths of a server in a text that anybody may read.

export const withoutPaths = (text: string): string =>
  text.replace(/(?<![\w:/.-])\/[\w.][^\s,:;)`'"]*/g, '[path]')
