"use strict";

// A View is the visible window of time, and converts times to pixels.
class View {
  constructor(end, onChange) {
    this.end = end;
    this.onChange = onChange;
    this.left = 78; // width of the lanes' labels
    this.width = 800;
    this.from = 0;
    this.until = end;
  }

  get length() { return this.until - this.from; }

  x(t) { return this.left + ((t - this.from) / this.length) * (this.width - this.left); }

  t(x) { return this.from + ((x - this.left) / (this.width - this.left)) * this.length; }

  // set shows a window within the run, with a minimum length.
  set(from, until) {
    const minLength = 2000; // nanoseconds
    const length = Math.min(Math.max(until - from, minLength), this.end);
    const middle = (from + until) / 2;
    this.from = Math.min(Math.max(middle - length / 2, 0), this.end - length);
    this.until = this.from + length;
    this.onChange();
  }

  // zoom multiplies the window's length by factor, around the given time, within the limits of set.
  zoom(factor, at = (this.from + this.until) / 2) {
    const length = Math.min(this.length * factor, this.end);
    const fraction = (at - this.from) / this.length;
    this.set(at - fraction * length, at + (1 - fraction) * length);
  }

  move(by) {
    const shift = Math.min(Math.max(by, -this.from), this.end - this.until);
    this.set(this.from + shift, this.until + shift);
  }

  // reveal shows an interval with a margin.
  reveal(from, until) {
    const margin = Math.max((until - from) * 1.2, 0.04 * SECOND);
    this.set(from - margin, until + margin);
  }
}

// ticks returns round times in the window, at least the given number of pixels apart, and the number of
// decimals that their labels need.
function ticks(view, pixels) {
  const step = roundStep((view.length / (view.width - view.left)) * pixels);
  const all = [];
  for (let t = Math.ceil(view.from / step) * step; t <= view.until; t += step) all.push(t);
  const digits = Math.max(0, Math.ceil(Math.log10(SECOND / step) - 1e-9));
  return { all, digits };
}

// roundStep rounds min up to 1, 2 or 5 times a power of ten.
function roundStep(min) {
  const power = 10 ** Math.floor(Math.log10(min));
  return [1, 2, 5, 10].map((n) => n * power).find((n) => n >= min);
}
