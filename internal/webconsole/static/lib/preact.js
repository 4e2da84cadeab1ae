// The one place that knows where the view library is.

export {
  createContext, html, render, useContext, useEffect, useErrorBoundary, useLayoutEffect, useMemo, useRef, useState,
} from '../third_party/htm/standalone.module.js';
