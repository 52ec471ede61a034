// Returns the page's accessibility problems: text contrast below that of WCAG 2 (level AA), duplicate IDs,
// not exactly one h1, text squeezed into a narrow column, and horizontal scrolling.
(() => {
  const found = new Set();
  const channels = (colour) => colour.match(/[\d.]+/g).map(Number);
  const luminance = (colour) => {
    const [r, g, b] = channels(colour).map((c) => c / 255).map((c) => c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4);
    return 0.2126 * r + 0.7152 * g + 0.0722 * b;
  };
  const background = (element) => {
    const colour = getComputedStyle(element).backgroundColor;
    return channels(colour)[3] === 0 ? background(element.parentElement) : colour;
  };
  const minLettersPerLine = 10;
  const isSqueezed = (text) => {
    const range = new Range();
    range.selectNodeContents(text);
    const lines = new Set([...range.getClientRects()].map((box) => box.top)).size;
    const wraps = lines - text.data.split('\n').length;
    return wraps > 1 && text.length / wraps < minLettersPerLine;
  };
  const ids = new Set();
  for (const element of document.body.querySelectorAll('*')) {
    if (element.id && ids.has(element.id)) found.add(`duplicate ID ${element.id}`);
    ids.add(element.id);
    if (element instanceof SVGTitleElement) continue; // a tooltip
    const texts = [...element.childNodes].filter((n) => n instanceof Text && n.data.trim());
    if (texts.length === 0) continue;
    if (texts.some(isSqueezed)) found.add(`under ${minLettersPerLine} letters a line in ${element.outerHTML.slice(0, 80)}`);
    const style = getComputedStyle(element);
    const [a, b] = [element instanceof SVGElement ? style.fill : style.color, background(element)].map(luminance);
    const contrast = (Math.max(a, b) + 0.05) / (Math.min(a, b) + 0.05);
    if (contrast < 4.5) found.add(`contrast ${contrast.toFixed(2)} in ${element.outerHTML.slice(0, 80)}`);
  }
  if (document.querySelectorAll('h1').length !== 1) found.add('not exactly one h1');
  if (document.documentElement.scrollWidth > innerWidth) found.add('the page scrolls sideways');
  return [...found];
})()
