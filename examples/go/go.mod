module example.com/greeter

go 1.23

require quorate/client v0.13.0

replace quorate/client => ../../clients/go
