// The matrix of planned stops.
